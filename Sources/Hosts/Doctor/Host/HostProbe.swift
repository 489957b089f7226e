package import Platform

/// Measures the host for `doctor` and for the node's conditions. It returns in time even if the disk hangs.
package actor HostProbe {
    private enum Limits {
        /// The time between two writes to a healthy disk. The checks in between only read.
        static let writeInterval: Duration = .seconds(10)
        /// A check of the disk that has run for this long hangs.
        static let hanging: Duration = .seconds(10)
    }

    private let directory: String
    private let cgroup: String
    private let time: any TimeSource
    private var disk = DiskReading()
    /// When the running check of the disk began. There is at most one, so a hanging disk holds one thread.
    private var checkStart: Duration?
    /// Nil before the first write, and after a failure.
    private var lastWrite: Duration?

    /// - Parameter cgroup: the control group above the node's containers.
    package init(directory: String, cgroup: String, time: any TimeSource) {
        self.directory = directory
        self.cgroup = cgroup
        self.time = time
    }

    /// - Parameter limit: how long to wait for the disk. After that, the reading has the result of the previous check.
    package func read(within limit: Duration) async -> HostReading {
        if checkStart == nil {
            let finished = startDiskCheck()
            _ = try? await withTimeLimit(limit, on: time) { for await _ in finished.wakes { break } }
        }
        var reading = HostReading(directory: directory, disk: disk)
        reading.isDiskHanging = checkStart.map { time.monotonic - $0 >= Limits.hanging } ?? false
        // These files are in the kernel's memory. They are read without a new thread, which a host without free processes refuses.
        reading.hostMemory = Supply(meminfo: Self.text("/proc/meminfo"))
        reading.containerMemory = containerMemory()
        reading.hostProcesses = Supply(
            loadavg: Self.text("/proc/loadavg"),
            limit: ["kernel/pid_max", "kernel/threads-max"].compactMap(Self.sysctl).min())
        reading.containerProcesses = Supply(used: number("pids", "pids.current"), of: number("pids", "pids.max"))
        reading.connections = Supply(
            used: Self.sysctl("net/netfilter/nf_conntrack_count"), of: Self.sysctl("net/netfilter/nf_conntrack_max"))
        return reading
    }

    /// Returns a signal that is woken when the check has finished.
    private func startDiskCheck() -> Signal {
        let (finished, now) = (Signal(), time.monotonic)
        let isWriting = lastWrite.map { now - $0 >= Limits.writeInterval } ?? true
        checkStart = now
        // A system call cannot be cancelled, so this may outlive the caller.
        Task { [directory, time] in
            let result = try? await runOnThread(named: "disk-check") {
                DiskReading.check(directory, isWriting: isWriting, time: time)
            }
            self.finishDiskCheck(result)
            finished.wake()
        }
        return finished
    }

    /// - Parameter result: nil if no thread could be started.
    private func finishDiskCheck(_ result: DiskReading?) {
        checkStart = nil
        guard let result else { return }
        disk = result
        if result.failure != nil {
            lastWrite = nil
        } else if result.writeTime != nil {
            lastWrite = time.monotonic
        }
    }

    private func containerMemory() -> Supply? {
        let isUnified = Cgroups.system.isUnified
        guard let limit = number("memory", isUnified ? "memory.max" : "memory.limit_in_bytes"),
            let usage = number("memory", isUnified ? "memory.current" : "memory.usage_in_bytes")
        else { return nil }
        // Far from the limit, the share of caches does not matter, and `memory.stat` is expensive to read.
        guard usage > limit / 10 * 9 else { return Supply(used: usage, of: limit) }
        return Cgroups.system.read(cgroup, controller: "memory", file: "memory.stat").flatMap {
            Supply(memoryStat: $0, usage: usage, limit: limit)
        }
    }

    private func number(_ controller: String, _ file: String) -> UInt64? {
        Cgroups.system.read(cgroup, controller: controller, file: file).flatMap { UInt64($0) }
    }

    private static func sysctl(_ name: String) -> UInt64? { UInt64(text("/proc/sys/\(name)").trimmed) }

    private static func text(_ path: String) -> String { (try? Files.readText(path, limit: 65_536)) ?? "" }
}
