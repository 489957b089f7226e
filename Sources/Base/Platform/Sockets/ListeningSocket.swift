internal import Glibc

/// A TCP socket that waits for connections, or a UDP socket that waits for anybody's datagrams, as the kernel lists it.
///
/// Source: Linux, Documentation/networking/proc_net_tcp.rst.
public struct ListeningSocket: Hashable, Sendable {
    /// Bytes that are read of a table: about 25,000 sockets. The kernel lists those that listen first, so a longer table loses connections
    /// only.
    private static let tableLimit = 4 << 20
    /// TCP_LISTEN of <net/tcp_states.h>.
    private static let listening = "0A"
    /// TCP_CLOSE, which stands for a UDP socket that is not connected.
    private static let unconnected = "07"

    public let port: UInt16
    /// Connections that the kernel has accepted, and the program has not yet; for UDP, bytes that it has not read yet.
    public let pending: UInt32
    /// The address and the port that it is bound to.
    public let address: SocketAddress
    /// Whether it is bound to 127.0.0.0/8 or ::1.
    public let isLoopback: Bool
    /// The number in `socket:[N]`, which the descriptors of its processes link to.
    public let inode: UInt64?

    /// Those of both IP versions in the tables of a folder such as `/proc/self/net`. Tables that are missing count as empty.
    ///
    /// - Parameter datagrams: whether to list those of UDP, not of TCP.
    public static func all(in folder: String, datagrams: Bool = false) throws(SystemError) -> [ListeningSocket] {
        var sockets: [ListeningSocket] = []
        let name = datagrams ? "udp" : "tcp"
        for path in ["\(folder)/\(name)", "\(folder)/\(name)6"] where Files.exists(path) {
            let file = try Files.open(path, O_RDONLY)
            var table: [UInt8] = []
            while table.count < tableLimit {
                let piece = try Files.read(file.rawValue, upTo: 64 << 10, path)
                if piece.isEmpty { break }
                table += piece
            }
            sockets += read(String(decoding: table, as: UTF8.self), datagrams: datagrams)
        }
        return sockets
    }

    /// Reads a table. Lines that are something else are skipped.
    static func read(_ table: String, datagrams: Bool = false) -> [ListeningSocket] {
        table.split(byte: "\n").compactMap { ListeningSocket($0, in: datagrams ? unconnected : listening) }
    }

    private static func address(_ digits: [UInt8], port: UInt16) -> SocketAddress? {
        guard digits.count == 8 || digits.count == 32 else { return nil }
        let words = stride(from: 0, to: digits.count, by: 8).compactMap {
            UInt32(String(decoding: digits[$0..<$0 + 8], as: UTF8.self), radix: 16)
        }
        guard words.count * 8 == digits.count else { return nil }
        let bytes = words.flatMap { withUnsafeBytes(of: $0, Array.init) }
        return IPv4Address(bytes: bytes).map { .ipv4($0, port) }
            ?? IPv6Address(bytes: bytes).map { SocketAddress.ipv6($0, port).unmapped }
    }

    private init?(_ line: Substring, in state: String) {
        let fields = line.split(byte: " ", maxSplits: 10)
        guard fields.count > 4, fields[3] == state,
            let port = fields[1].cut(byte: ":").after, port.utf8.count == 4, let number = UInt16(port, radix: 16),
            let queue = fields[4].cut(byte: ":").after, queue.utf8.count == 8, let count = UInt32(queue, radix: 16)
        else { return nil }
        (self.port, pending) = (number, count)
        // Each 32 bits of an address are in the byte order of the host.
        let address = fields[1].cut(byte: ":").before
        guard let bound = Self.address(Array(address.utf8), port: number) else { return nil }
        self.address = bound
        let isIPv4 = address.utf8.count == 8 || address.hasPrefix("0000000000000000FFFF0000")
        isLoopback = isIPv4 ? address.hasSuffix("7F") : address == "00000000000000000000000001000000"
        inode = fields.count > 9 ? UInt64(fields[9]) : nil
    }
}
