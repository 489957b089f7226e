import Model
package import Platform

/// The checks of a host that need nothing from the daemon but its settings.
extension NodeReport {
    private enum Limits {
        /// A disk is nearly full if less than this share is free, and less than `nearlyFull`.
        static let freePercent: UInt64 = 10
        static let nearlyFull: UInt64 = 10 << 30
        static let full: UInt64 = 256 << 20
        /// Managers elect a new leader after half a second of silence.
        static let sync: Duration = .milliseconds(500)
        static let syncAttempts = 3
        /// How long one attempt waits for the disk.
        static let diskWait: Duration = .seconds(15)
        static let nameServerMilliseconds: Int32 = 1500
    }

    /// A DNS query for the name servers of the root (RFC 1035).
    private static let query: [UInt8] = [0x4D, 0x54, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0, 1]

    /// Checks the helper programs, and looks for a firewall.
    package mutating func checkPrograms(loop: EventLoop) async {
        let all = HelperProgram.all
        let versions = await all.mapSideBySide { await $0.installedVersion(loop: loop) }
        for (program, version) in zip(all, versions) { program.record(try? version.get(), in: &self) }
        firewall = [("ufw", "ufw"), ("firewall-cmd", "firewalld")].first { Program($0.0).path != nil }?.1
    }

    /// Checks the disk, memory, processes and connection tracking by the rules of the node's conditions.
    ///
    /// - Parameter cgroup: the control group above the node's containers.
    package mutating func checkHost(directory: String, cgroup: String, time: any TimeSource) async {
        let deadline = time.monotonic + Limits.diskWait
        for attempt in 1...Limits.syncAttempts {
            // A new probe begins with a write.
            let reading = await HostProbe(directory: directory, cgroup: cgroup, time: time).read(
                within: Limits.diskWait)
            let isSlow = reading.disk.writeTime ?? .zero > Limits.sync
            if !isSlow || attempt == Limits.syncAttempts || time.monotonic >= deadline { return record(reading) }
        }
    }

    /// Adds the faults of a reading, and warnings about a disk that is close to one.
    mutating func record(_ reading: HostReading) {
        let (disk, name, faults) = (reading.disk, "the disk of \(reading.directory)", reading.faults())
        let kinds = Set(faults.map(\.kind))
        let isFull = disk.space.map { $0.free < Limits.full } ?? false
        for fault in faults {
            let (severity, check): (Finding.Severity, Finding.Check) =
                switch fault.kind {
                case .diskFull: (isFull || disk.failure != nil ? .error : .warning, .disks)
                case .memoryPressure: (.warning, .nodes)
                case .noProcesses: (.error, .nodes)
                case .connectionTableFull: (.error, .network)
                default: (.error, .disks)
                }
            add(severity, check, fault.problem, advice: fault.advice + ".")
        }
        let freeSpace = HostFault.freeSpace + "."
        if !kinds.contains(.diskFull), let space = disk.space,
            isFull || space.free < min(space.total / 100 * Limits.freePercent, Limits.nearlyFull)
        {
            add(isFull ? .error : .warning, .disks, "\(name) has only \(space.free >> 20) MiB free", advice: freeSpace)
        }
        if kinds.isDisjoint(with: [.diskFull, .noInodes]), let inodes = disk.inodes, inodes.free < inodes.total / 50 {
            add(.warning, .disks, "\(name) has inodes for only \(inodes.free) more files", advice: freeSpace)
        }
        if kinds.isDisjoint(with: [.diskFull, .noInodes, .diskReadOnly]), let failure = disk.failure {
            add(
                .error, .disks, "cannot write to \(reading.directory): \(failure.reason)",
                advice: HostFault.checkDisk + ".")
        }
        if disk.writeTime ?? .zero > Limits.sync {
            add(
                .warning, .disks, "a write to \(reading.directory) takes more than half a second",
                advice:
                    "Find out which process loads the disk, or use a faster one. A slow disk on a manager delays every change."
            )
        }
    }

    /// Checks that one of the servers answers which resolve outside names for containers.
    package mutating func checkNameServers(_ servers: [SocketAddress]) async {
        let answers = await servers.mapSideBySide { server in
            try await runOnThread(named: "diagnosis") {
                let socket = try ConnectedDatagrams(to: server)
                for _ in 0..<2 {
                    socket.send(Self.query)
                    if socket.isAnswered(withinMilliseconds: Limits.nameServerMilliseconds) { return true }
                }
                return false
            }
        }
        guard !answers.contains(where: { (try? $0.get()) == true }) else { return }
        let list = servers.map(\.description).joined(separator: ", ")
        add(
            .warning, .names, servers.isEmpty ? "the host has no name server" : "no name server responds (\(list))",
            advice:
                "Check /etc/resolv.conf. Until then, neither containers nor image pulls resolve names outside the cluster."
        )
    }

    /// Checks that the host forwards packets, which containers need to reach anything outside of their networks.
    package mutating func checkForwarding() {
        guard (try? Files.readText("/proc/sys/net/ipv4/ip_forward"))?.trimmed == "0" else { return }
        add(
            .error, .firewall, "IP forwarding is off",
            advice:
                "Run 'sysctl -w net.ipv4.ip_forward=1', and remove the setting that turns it off from /etc/sysctl.d.")
    }
}
