import Glibc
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

    /// Checks that the disk of the data directory has room, and takes a durable write in time.
    package mutating func checkDisk(of directory: String, time: any TimeSource) async {
        let freeSpace = "Free some space. 'clusterctl system df' on that node shows what uses it."
        do {
            let (volume, quickestSync) = try await runOnThread(named: "diagnosis") {
                var volume = statvfs()
                try checked(statvfs(directory, &volume), "statvfs", directory)
                return (volume, try Self.quickestSync(in: directory, time: time))
            }
            let (free, size) = (UInt64(volume.f_bavail &* volume.f_frsize), UInt64(volume.f_blocks &* volume.f_frsize))
            if free < max(Limits.full, min(size / 100 * Limits.freePercent, Limits.nearlyFull)) {
                add(
                    free < Limits.full ? .error : .warning, .disks,
                    "the disk of \(directory) has only \(free >> 20) MiB free", advice: freeSpace)
            }
            if volume.f_favail < volume.f_files / 50 {
                add(
                    .warning, .disks, "the disk of \(directory) has room for \(volume.f_favail) more files",
                    advice: freeSpace)
            }
            if quickestSync > Limits.sync {
                add(
                    .warning, .disks, "a write to \(directory) takes more than half a second",
                    advice:
                        "Find out what loads the disk, or use a faster one. A slow disk on a manager delays every change."
                )
            }
        } catch {
            let isFull = (error as? SystemError)?.errno == ENOSPC
            add(
                .error, .disks, "cannot write to \(directory): \((error as? SystemError)?.reason ?? "\(error)")",
                advice: isFull ? freeSpace : "Look for errors of the disk with 'journalctl -k'.")
        }
    }

    private static func quickestSync(in directory: String, time: any TimeSource) throws -> Duration {
        let path = "\(directory)/diagnosis-\(Identifier.random())"
        let file = try Files.open(path, O_WRONLY | O_CREAT | O_EXCL | O_DSYNC, mode: 0o600)
        try Files.unlink(path)
        var quickest = Duration.seconds(Int32.max)
        for _ in 0..<Limits.syncAttempts where quickest > Limits.sync {
            let start = time.monotonic
            try Files.write(file.rawValue, [0])
            quickest = min(quickest, time.monotonic - start)
        }
        return quickest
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
            .warning, .names, servers.isEmpty ? "the host has no name server" : "no name server answers (\(list))",
            advice:
                "Check /etc/resolv.conf. Until then, neither containers nor image pulls find names outside the cluster."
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
