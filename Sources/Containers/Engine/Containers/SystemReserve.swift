import Platform

/// Keeps memory and processes back from containers, so that one which takes everything is killed, and the node stays up.
///
/// Source: kernel, Documentation/admin-guide/cgroup-v2.rst and cgroup-v1/memory.rst.
public struct SystemReserve: Sendable {
    private enum Limits {
        /// An idle Debian with the daemon uses about 280 MiB, without its page cache.
        static let memory: ClosedRange<Int64> = (384 << 20)...(2 << 30)
        static let memoryPercent: Int64 = 5
        static let processPercent: Int64 = 10
    }

    /// The memory that all containers together may use; nil for no limit.
    public let containerMemory: Int64?

    /// - Parameter reserved: the bytes to keep back; nil for the default, which is at most half of a very small machine.
    public init(ofMemory total: Int64, reserving reserved: Int64?) {
        hostMemory = total
        let share = total / 100 * Limits.memoryPercent
        let kept = reserved ?? min(max(share, Limits.memory.lowerBound), Limits.memory.upperBound, total / 2)
        containerMemory = kept > 0 && kept < total ? total - kept : nil
    }

    private let hostMemory: Int64

    /// The memory that containers compete for.
    var usableMemory: Int64 { containerMemory ?? hostMemory }

    /// The limit of processes and threads for a container that sets none; nil if the host cannot limit them.
    var defaultProcessLimit: Int64? {
        guard Cgroups.system.isUnified || Cgroups.system.controllers["pids"] != nil else { return nil }
        return containerProcesses.map { $0 / 2 }
    }

    /// The processes and threads that all containers together may have.
    private var containerProcesses: Int64? {
        let limits = ["pid_max", "threads-max"].compactMap { name in
            (try? Files.readText("/proc/sys/kernel/\(name)")).flatMap { Int64($0.trimmed) }
        }
        return limits.min().map { $0 / 100 * (100 - Limits.processPercent) }
    }

    /// Applies the limits again if the group has lost them. It is removed when the node leaves its cluster.
    func restore(in group: String) {
        if Cgroups.system.read(group, controller: "pids", file: "pids.max") ?? "max" == "max" { apply(to: group) }
    }

    /// Limits the control group above the node's containers. A failure is logged, because containers run without a limit too.
    func apply(to group: String) {
        let cgroups = Cgroups.system
        let log = Logger("containers")
        do {
            if let allowed = containerProcesses {
                try cgroups.write("\(allowed)", to: group, controller: "pids", file: "pids.max")
            }
            // A lower limit than the present use would kill containers during an upgrade.
            guard cgroups.unreclaimableBytes(of: group) < containerMemory ?? .max else {
                return log.warning(
                    "containers use the memory of the system. They are limited at the next start of the daemon")
            }
            let (file, none) = cgroups.isUnified ? ("memory.max", "max") : ("memory.limit_in_bytes", "-1")
            try cgroups.write(containerMemory.map { "\($0)" } ?? none, to: group, controller: "memory", file: file)
        } catch {
            log.warning("cannot keep memory and processes back for the system", ["error": "\(error)"])
        }
    }
}

extension Cgroups {
    /// Creates a group if necessary, and writes one of its control files.
    fileprivate func write(_ value: String, to group: String, controller: String, file: String) throws {
        guard var folder = isUnified ? unified : controllers[controller] else { return }
        for name in group.split(byte: "/") {
            if isUnified { try Files.writeControl(folder + "/cgroup.subtree_control", "+\(controller)") }
            folder += "/\(name)"
            try Files.createDirectories(folder)
        }
        try Files.writeControl("\(folder)/\(file)", value)
    }

    fileprivate func unreclaimableBytes(of group: String) -> Int64 {
        let keys = isUnified ? ["anon", "shmem", "kernel"] : ["total_rss", "total_shmem"]
        let lines = read(group, controller: "memory", file: "memory.stat")?.lines.map(\.words) ?? []
        return lines.filter { $0.count == 2 && keys.contains(String($0[0])) }.compactMap { Int64($0[1]) }.reduce(0, +)
    }
}
