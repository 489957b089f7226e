import CLinux
import Glibc
import Model
import Platform

/// Holds a socket on every published port, so that no other program of this node takes it; nothing is ever accepted on it,
/// since packets are translated before they get there.
struct PortReservations {
    struct Key: Hashable, Comparable, Sendable {
        var transport: TransportProtocol
        /// The host's address that it is held on; `any` stands for all.
        var address = IPv4Address.any
        var port: UInt16

        static func < (left: Key, right: Key) -> Bool {
            (left.port, left.transport.rawValue, left.address) < (right.port, right.transport.rawValue, right.address)
        }

        /// Whether both cannot be held.
        func overlaps(_ other: Key) -> Bool {
            port == other.port && transport == other.transport
                && (address == other.address || address == .any || other.address == .any)
        }
    }

    /// Closes its socket when the last holder lets go.
    private final class Reservation: Sendable {
        let descriptor: Descriptor

        init(_ descriptor: consuming Descriptor) { self.descriptor = descriptor }

        /// A child that is being started has a copy of the socket until its exec. This frees a TCP port at once all the same.
        deinit { shutdown(descriptor.rawValue, Int32(SHUT_RDWR)) }
    }

    private var held: [Key: Reservation] = [:]

    /// Holds exactly these ports of the host.
    ///
    /// - Returns: the ports that somebody else has, with the reason.
    mutating func reserve(_ wanted: Set<Key>, in host: Place) throws -> [Key: SystemError] {
        for key in held.keys where !wanted.contains(key) { held[key] = nil }
        // SCTP has sockets only where its module is loaded, and hardly anybody to take a port.
        let missing = wanted.filter { held[$0] == nil && $0.transport != .sctp }.sorted()
        if missing.isEmpty { return [:] }
        let outcomes = try host.run {
            missing.map { key -> Result<Reservation, SystemError> in
                do throws(SystemError) {
                    return .success(Reservation(try Self.bind(key)))
                } catch {
                    return .failure(error)
                }
            }
        }
        var failures: [Key: SystemError] = [:]
        for (key, outcome) in zip(missing, outcomes) {
            switch outcome {
            case .success(let reservation): held[key] = reservation
            case .failure(let error): failures[key] = error
            }
        }
        return failures
    }

    /// The ports among those that could not be held which only clients of this host have. What they are sent belongs to flows that they
    /// began, which are not translated.
    static func ofClients(among failures: [Key: SystemError], in host: Place) -> Set<Key> {
        let keys = failures.filter { $0.value.errno == EADDRINUSE }.keys
        if keys.isEmpty { return [] }
        let served = try? host.run {
            let tables = "/proc/thread-self/net"
            return try ListeningSocket.all(in: tables).map { Key(transport: .tcp, port: $0.port) }
                + ListeningSocket.all(in: tables, datagrams: true).map { Key(transport: .udp, port: $0.port) }
        }
        guard let served else { return [] }
        return Set(keys).subtracting(Set(served))
    }

    private static func bind(_ key: Key) throws(SystemError) -> Descriptor {
        let isStream = key.transport == .tcp
        let kind = isStream ? SOCK_STREAM.rawValue : SOCK_DGRAM.rawValue
        let type = Int32(kind) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        let subject = "\(key.port)/\(key.transport.rawValue)"
        let descriptor = Descriptor(
            owning: try checked(socket(AF_INET, type, Int32(key.transport.number)), "socket", subject))
        if isStream {
            // Connections of an earlier holder that are still closing are no obstacle.
            var on: Int32 = 1
            setsockopt(descriptor.rawValue, SOL_SOCKET, SO_REUSEADDR, &on, socklen_t(MemoryLayout<Int32>.size))
        }
        // While the rules are missing, a client gets no handshake and sends its SYN again.
        try descriptor.attach(filter: [sock_filter(code: UInt16(BPF_RET | BPF_K), jt: 0, jf: 0, k: 0)])
        let bound = try SocketAddress.ipv4(key.address, key.port).withSockaddr {
            Glibc.bind(descriptor.rawValue, $0, $1)
        }
        try checked(bound, "bind", subject)
        if isStream { try checked(listen(descriptor.rawValue, 1), "listen", subject) }
        return descriptor
    }
}
