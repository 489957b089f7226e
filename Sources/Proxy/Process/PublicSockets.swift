import Glibc
import Platform

/// Opens the proxy's ports in the host's network namespace. HAProxy inherits the sockets, and so sees the addresses of the clients.
enum PublicSockets {
    /// Closes its socket when the last holder lets go.
    final class Listener: Sendable {
        let descriptor: Descriptor

        init(_ descriptor: consuming Descriptor) { self.descriptor = descriptor }
    }

    private static let backlog: Int32 = 65_535

    /// Whether the kernel has IPv6.
    static var hasIPv6: Bool { Files.isDirectory("/proc/sys/net/ipv6") }

    /// Stands in a list of ports for one that another program has.
    static let taken: UInt16 = 0

    /// A socket for each port on all IPv4 addresses, then the same for IPv6. A port that is in use gets sockets on the loopback
    /// interface instead, so that HAProxy serves the other one with the same configuration.
    ///
    /// - Parameter host: nil for the namespace of this process.
    /// - Returns: the sockets, and for each port that is in use a text that names the program which has it.
    static func open(_ ports: [UInt16], in host: NetworkNamespace?) async throws -> (
        sockets: [Listener], problems: [UInt16: String]
    ) {
        let work: @Sendable () throws -> ([Listener], [UInt16: String]) = {
            var problems: [UInt16: String] = [:]
            func open(_ texts: [String]) throws -> [Listener] {
                try texts.compactMap(SocketAddress.parse).map { Listener(try listen(on: $0)) }
            }
            let sockets = try ports.map { port in
                do { return try open(families.map { "\($0):\(port)" }) } catch let error as SystemError
                    where error.errno == EADDRINUSE
                {
                    problems[port] = "\(conflict(on: port)), or choose other ports with 'clusterctl proxy update'"
                    return try families.map { _ in Listener(try listen(on: .ipv4(.loopback, 0))) }
                }
            }
            return (families.indices.flatMap { family in sockets.map { $0[family] } }, problems)
        }
        guard let host else { return try await runOnThread(named: "proxy-ports", work) }
        return try await host.perform(work)
    }

    /// For each of these ports that another program has, a text that names the program. HAProxy opens such ports itself, with
    /// SO_REUSEPORT, so that those of a running HAProxy pass.
    static func problems(sharing ports: [UInt16], in host: NetworkNamespace?) async throws -> [UInt16: String] {
        let work: @Sendable () throws -> [UInt16: String] = {
            var problems: [UInt16: String] = [:]
            for port in ports {
                do {
                    for address in families.compactMap({ SocketAddress.parse("\($0):\(port)") }) {
                        _ = try bound(to: address, isShared: true)
                    }
                } catch let error as SystemError where error.errno == EADDRINUSE {
                    problems[port] = "\(conflict(on: port)), or give the route another port"
                }
            }
            return problems
        }
        guard let host else { return try await runOnThread(named: "proxy-ports", work) }
        return try await host.perform(work)
    }

    private static var families: [String] { hasIPv6 ? ["0.0.0.0", "[::]"] : ["0.0.0.0"] }

    private static func listen(on address: SocketAddress) throws -> Descriptor {
        let descriptor = try bound(to: address, isShared: false)
        try checked(Glibc.listen(descriptor.rawValue, backlog), "listen", "\(address)")
        return descriptor
    }

    private static func bound(to address: SocketAddress, isShared: Bool) throws -> Descriptor {
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let descriptor = Descriptor(owning: try checked(socket(address.family, type, 0), "socket", "\(address)"))
        var on: Int32 = 1
        let size = socklen_t(MemoryLayout<Int32>.size)
        setsockopt(descriptor.rawValue, SOL_SOCKET, SO_REUSEADDR, &on, size)
        if isShared { setsockopt(descriptor.rawValue, SOL_SOCKET, SO_REUSEPORT, &on, size) }
        // Otherwise IPv4 clients would appear as ::ffff:192.0.2.1.
        if address.family == AF_INET6 { setsockopt(descriptor.rawValue, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &on, size) }
        try checked(try address.withSockaddr { bind(descriptor.rawValue, $0, $1) }, "bind", "\(address)")
        return descriptor
    }

    /// `port 80 is in use by nginx (process 812). Stop it`
    private static func conflict(on port: UInt16) -> String {
        let sockets = (try? ListeningSocket.all(in: "/proc/thread-self/net")) ?? []
        guard let inode = sockets.first(where: { $0.port == port })?.inode,
            let process = RunningProcess.all().first(where: { $0.sockets.contains(inode) })
        else { return "port \(port) is in use by another program. Stop it" }
        guard process.pid != getpid() else {
            return "port \(port) is published by a service or container, unless clusterd itself listens on it. "
                + "A route needs no published port: remove it from 'ports' or --publish"
        }
        let name = (try? Files.readText("/proc/\(process.pid)/comm", limit: 64).trimmed) ?? "a program"
        return "port \(port) is in use by \(Terminal.harmless(name)) (process \(process.pid)). Stop it"
    }
}
