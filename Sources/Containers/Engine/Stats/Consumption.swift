import Glibc
import Platform

/// Processor time up to now, and memory at present, of a container or of the whole machine.
public struct Consumption: Sendable, Equatable {
    /// Nanoseconds of all processors together; only grows.
    public var processorTime: UInt64
    /// Bytes that are not free for others.
    public var memory: Int64
    /// The part of `memory` that is file cache in recent use; zero for the machine.
    public var cache: Int64 = 0
    /// The memory of all of the machine's containers, without file cache; nil for a container.
    public var containerMemory: Int64?
    /// The used percentage of the disk of the data directory, as `df` counts it; nil for a container.
    public var diskPercent: Int?

    public init(processorTime: UInt64, memory: Int64) {
        self.processorTime = processorTime
        self.memory = memory
    }

    /// Reads /proc/stat and /proc/meminfo (proc(5)); nil for what is no such text.
    init?(stat: String, memory text: String) {
        let time = ProcessorTime(stat)
        var sizes: [Substring: Int64] = [:]
        for line in text.split(byte: "\n") {
            let words = line.words
            if words.count >= 2 { sizes[words[0]] = Int64(words[1]) }
        }
        guard time.total >= time.idle, let total = sizes["MemTotal:"], let available = sizes["MemAvailable:"],
            available >= 0, available <= total, total < 1 << 50
        else { return nil }
        self.init(processorTime: time.total - time.idle, memory: (total - available) * 1024)
    }
}

extension ContainerEngine {
    /// Consumption of running containers among these, by ID.
    public func consumption(of ids: [String]) async -> [String: Consumption] {
        let running = ids.compactMap { table[$0] }.filter(\.isAlive)
        let (cgroups, paths) = (cgroups, running.map { ($0.id, cgroupPath($0.id, $0.specification.options)) })
        let found = try? await runOnThread(named: "usage") {
            paths.compactMap { id, path in cgroups.consumption(path).map { (id, $0) } }
        }
        return Dictionary(found ?? [], uniquingKeysWith: { first, _ in first })
    }

    /// Consumption of the whole machine; nil if it cannot be read.
    public nonisolated func hostConsumption() async -> Consumption? {
        try? await runOnThread(named: "usage") {
            [directory = configuration.dataDirectory, group = configuration.cgroupParent] in
            var consumption = Consumption(
                stat: try Files.readText("/proc/stat", limit: 16 << 20),
                memory: try Files.readText("/proc/meminfo", limit: 1 << 20))
            consumption?.containerMemory = Cgroups.system.consumption(group).map { $0.memory - $0.cache }
            var disk = statvfs()
            if statvfs(directory, &disk) == 0, disk.f_blocks > disk.f_bfree {
                let used = Double(disk.f_blocks - disk.f_bfree)
                consumption?.diskPercent = Int((100 * used / (used + Double(disk.f_bavail))).rounded(.up))
            }
            return consumption
        }
    }
}
