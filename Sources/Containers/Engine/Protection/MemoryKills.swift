import Platform

/// The processes of one run of a container that the kernel has killed for lack of memory.
///
/// Source: kernel, Documentation/admin-guide/cgroup-v2.rst (`memory.events`) and cgroup-v1/memory.rst.
public struct MemoryKills: Codable, Sendable, Equatable {
    public var count: Int
    /// Whether the container has reached its own limit. Otherwise its node has run out of memory.
    public var hasReachedLimit: Bool

    public init(count: Int, hasReachedLimit: Bool) {
        self.count = count
        self.hasReachedLimit = hasReachedLimit
    }

    /// The number of such kills on the whole host since it has booted; nil if the kernel does not count them.
    public static var hostTotal: Int? { counter("oom_kill", in: try? Files.readText("/proc/vmstat", limit: 1 << 20)) }

    /// Reads the counters of a cgroup; nil if it does not exist.
    ///
    /// - Parameter read: returns the content of a file of its memory controller.
    init?(isUnified: Bool, read: (String) -> String?) {
        let events = read(isUnified ? "memory.events" : "memory.oom_control")
        guard let count = Self.counter("oom_kill", in: events) else { return nil }
        // Version 1 only counts how often the limit was reached, also if dropping the page cache has helped.
        let hits =
            isUnified
            ? [Self.counter("oom", in: events)]
            : ["memory.failcnt", "memory.memsw.failcnt"].map { read($0).flatMap { Int($0) } }
        self.init(count: count, hasReachedLimit: hits.contains { $0 ?? 0 > 0 })
    }

    private static func counter(_ name: String, in text: String?) -> Int? {
        text?.lines.lazy.compactMap { $0.after(bytes: name + " ").flatMap { Int($0) } }.first
    }
}

extension ContainerEngine {
    /// The kills in running containers, by container ID. Containers without a kill are left out.
    ///
    /// - Parameter ids: nil for all containers.
    public func memoryKills(among ids: [String]?) -> [String: MemoryKills] {
        var result: [String: MemoryKills] = [:]
        for record in ids?.compactMap({ table[$0] }) ?? Array(table.all) where record.state != .exited {
            if let kills = memoryKills(of: record), kills.count > 0 { result[record.id] = kills }
        }
        return result
    }

    /// Nil if the container has no cgroup.
    func memoryKills(of record: ContainerRecord) -> MemoryKills? {
        let group = cgroupPath(record.id, record.specification.options)
        return MemoryKills(isUnified: cgroups.isUnified) { cgroups.read(group, controller: "memory", file: $0) }
    }
}
