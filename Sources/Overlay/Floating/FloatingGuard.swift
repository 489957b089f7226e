import CLinux
import Glibc
import Platform

/// `clusterd floating-guard FILE`: takes the floating address off its interface when another host announces it. It is a process of its
/// own, so that it does this also while the daemon is stopped or hangs.
///
/// The file of the `FloatingAddress` stays, so a daemon that is still told to hold the address adds it again.
public enum FloatingGuard {
    public static let command = "floating-guard"
    /// The time between two checks for the removal of the file.
    private static let checkMilliseconds: Int32 = 1_000

    /// Blocks until the file is removed, and returns the exit status.
    public static func run(file path: String) -> Int32 {
        let floating = FloatingAddress(path: path, host: Place(namespace: nil), launch: nil)
        guard let file = try? Files.open(path, O_RDONLY), flock(file.rawValue, LOCK_EX) == 0,
            let address = floating.held,
            let socket = try? FloatingAddress.openAnnouncements(isIPv6: address.isIPv6)
        else { return 1 }
        try? Files.writeControl("/proc/self/comm", command)
        var (status, packet) = (stat(), [UInt8](repeating: 0, count: 64))
        while fstat(file.rawValue, &status) == 0, status.st_nlink > 0 {
            var wait = pollfd(fd: socket.rawValue, events: Int16(POLLIN), revents: 0)
            guard poll(&wait, 1, checkMilliseconds) > 0,
                case let count = recv(socket.rawValue, &packet, packet.count, Int32(MSG_DONTWAIT)), count > 0,
                let sender = announcer(of: address, in: Array(packet.prefix(count))),
                (try? RouteSession().links().contains { $0.mac == sender }) == false
            else { continue }
            try? floating.withdraw(address)
        }
        return 0
    }

    /// The card that announces the address in an ARP packet or an ICMPv6 message; nil for all other packets.
    static func announcer(of address: AddressRange, in packet: [UInt8]) -> MACAddress? {
        let mac = Array(packet.dropFirst(address.isIPv6 ? 26 : 8).prefix(6))
        guard let sender = MACAddress(bytes: mac) else { return nil }
        var expected = FloatingAddress.announcement(of: address, at: sender)
        // The checksum.
        if address.isIPv6 { expected[2...3] = packet[2...3] }
        return packet.starts(with: expected) ? sender : nil
    }

    /// Starts the process unless it runs. It blocks.
    static func ensure(for floating: FloatingAddress, on loop: EventLoop) throws {
        guard let launch = floating.launch else { return }
        do {
            let file = try Files.open(floating.path, O_RDONLY)
            guard flock(file.rawValue, LOCK_EX | LOCK_NB) == 0 else { return }
        }
        var start = ChildProcess.Command(launch.executable, [command, floating.path], workingDirectory: "/")
        (start.isSessionLeader, start.networkNamespace) = (true, floating.host.namespace?.path)
        start.cgroups = try Cgroups.system.makeAccountingGroups(launch.cgroup)
        _ = try ChildProcess.spawn(start, loop: loop)
    }
}
