import Model
import Platform

/// The resource that a replay sizes its nodes and tasks by. The other one is plentiful.
enum Resource {
    case memory, cpu

    /// - Parameter units: gigabytes or CPUs.
    func size(_ units: Double, other: Double = 0) -> ComputeSize {
        let (gigabytes, cpus) = self == .memory ? (units, other) : (other, units)
        return ComputeSize(memoryBytes: Int64(gigabytes * Double(1 << 30)), milliCPUs: Int64(cpus * 1_000))
    }
}

/// One day of one workload, in samples of five minutes. A file has a line for each sample, with the use of CPU and of memory.
struct Trace {
    struct Malformed: Error, CustomStringConvertible {
        let description: String
    }

    static let samples = 288

    private var cpu: [Double] = []
    private var memory: [Double] = []

    /// The files `vm_*` of a directory, in the order of their names.
    static func all(in directory: String) throws -> [Trace] {
        let names = try Files.list(directory).filter { $0.hasPrefix("vm_") }.sorted()
        guard !names.isEmpty else { throw Malformed(description: "\(directory) has no files vm_*") }
        return try names.map { try Trace(path: "\(directory)/\($0)") }
    }

    private init(path: String) throws {
        for line in try Files.readText(path, limit: 1 << 20).lines {
            let numbers = line.words.compactMap { Double($0) }.filter { $0.isFinite && $0 >= 0 }
            guard numbers.count == 2 else { continue }
            cpu.append(numbers[0])
            memory.append(numbers[1])
        }
        guard cpu.count == Self.samples, cpu.max() != 0, memory.max() != 0 else {
            throw Malformed(description: "\(path) must have \(Self.samples) lines with the use of CPU and of memory")
        }
    }

    /// The samples of a resource, scaled so that the largest is `peak`.
    func uses(of resource: Resource, peak: Double) -> [Double] {
        let values = resource == .memory ? memory : cpu
        let factor = peak / (values.max() ?? 1)
        return values.map { $0 * factor }
    }
}
