import DockerAPI
import Glibc
import Platform

/// The limits of setrlimit(2) for a container's processes.
enum ResourceLimits {
    typealias Limit = RuntimeConfiguration.Process.Limit

    /// The limits to store with a new container: its own, then the node's defaults. Later defaults do not change a stored container.
    static func of(new specification: ContainerSpecification, defaults: [ResourceLimit]) -> [ResourceLimit] {
        var result: [ResourceLimit] = specification.resourceLimits
        for limit in defaults + (specification.raisesOpenFileLimit == true ? [mostOpenFiles] : [])
        where !result.contains(where: { $0.name.lowercased() == limit.name }) {
            result.append(limit)
        }
        return result
    }

    /// The limits that were asked for, and the usual ones.
    static func all(besides asked: [ResourceLimit]) -> [Limit] {
        var result: [Limit] = []
        if !asked.contains(where: { $0.name.lowercased() == "nofile" }) { result.append(openFiles(own: ownOpenFiles)) }
        for limit in asked {
            // -1 is no limit.
            result.append(
                .init(
                    type: "RLIMIT_" + limit.name.uppercased(), soft: UInt64(bitPattern: limit.soft),
                    hard: UInt64(bitPattern: limit.hard)))
        }
        return result
    }

    /// Docker's limits of open files, as far as the daemon's own hard limit goes. The daemon's soft limit is high, and programs that
    /// close or poll every possible descriptor would take minutes with it.
    static func openFiles(own: UInt64) -> Limit {
        let hard = min(524_288, own)
        return .init(type: "RLIMIT_NOFILE", soft: min(1_024, hard), hard: hard)
    }

    /// A soft limit of open files that is as high as the usual hard one, as under Docker 28.
    private static var mostOpenFiles: ResourceLimit {
        let most = Int64(openFiles(own: ownOpenFiles).hard)
        return ResourceLimit(name: "nofile", soft: most, hard: most)
    }

    private static let ownOpenFiles: UInt64 = {
        var own = rlimit()
        return getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &own) == 0 ? UInt64(own.rlim_max) : .max
    }()
}

extension ResourceLimit {
    /// Parses a default limit of this node, `NAME=SOFT[:HARD]`. The name becomes lowercase.
    ///
    /// - Throws: `EngineError` for other text, and for a limit with which no container could start.
    public init(parsingDefault text: String) throws(EngineError) {
        let (name, value) = text.cut(byte: "=")
        let numbers: [Int64?] = (value ?? "").split(byte: ":", omittingEmptySubsequences: false).map { Int64($0) }
        guard (1...2).contains(numbers.count), let soft = numbers[0], let hard = numbers[numbers.count - 1],
            min(soft, hard) >= -1
        else { throw EngineError(.invalid, "expected NAME=SOFT[:HARD], such as nofile=1024:4096") }
        self.init(name: name.lowercased(), soft: soft, hard: hard)
        do { try UlimitNames.check(self.name, soft: soft, hard: hard) } catch { throw EngineError(error) }
        let maximum = (try? Files.readText("/proc/sys/fs/nr_open", limit: 64)).flatMap { UInt64($0.trimmed) }
        if self.name == "nofile", let maximum, UInt64(bitPattern: hard) > maximum {
            throw EngineError(
                .invalid,
                "the kernel allows at most \(maximum) open files, and no unlimited number. Use nofile=\(maximum) or less, or raise fs.nr_open"
            )
        }
    }
}
