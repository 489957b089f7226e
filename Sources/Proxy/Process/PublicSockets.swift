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

    /// A socket for each port on all IPv4 addresses, then the same for IPv6.
    ///
    /// - Parameter host: nil for the namespace of this process.
    /// - Throws: `ProxyError` that names the program which has a port.
    static func open(_ ports: [UInt16], in host: NetworkNamespace?) async throws -> [Listener] {
        let work: @Sendable () throws -> [Listener] = {
            let addresses = ports.map { "0.0.0.0:\($0)" } + (hasIPv6 ? ports.map { "[::]:\($0)" } : [])
            return try addresses.compactMap(SocketAddress.parse).map { address in
                do { return Listener(try listen(on: address)) } catch let error as SystemError
                    where error.errno == EADDRINUSE
                {
                    let port = address.port ?? 0
                    throw ProxyError(
                        "port \(port) is in use by \(holder(of: port) ?? "another program"). Stop it, or choose other ports "
                            + "with 'clusterctl proxy update'")
                }
            }
        }
        guard let host else { return try await runOnThread(named: "proxy-ports", work) }
        return try await host.perform(work)
    }

    private static func listen(on address: SocketAddress) throws -> Descriptor {
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let descriptor = Descriptor(owning: try checked(socket(address.family, type, 0), "socket", "\(address)"))
        var on: Int32 = 1
        let size = socklen_t(MemoryLayout<Int32>.size)
        setsockopt(descriptor.rawValue, SOL_SOCKET, SO_REUSEADDR, &on, size)
        // Otherwise IPv4 clients would appear as ::ffff:192.0.2.1.
        if address.family == AF_INET6 { setsockopt(descriptor.rawValue, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &on, size) }
        try checked(try address.withSockaddr { bind(descriptor.rawValue, $0, $1) }, "bind", "\(address)")
        try checked(Glibc.listen(descriptor.rawValue, backlog), "listen", "\(address)")
        return descriptor
    }

    /// `nginx (process 812)`
    private static func holder(of port: UInt16) -> String? {
        let sockets = (try? ListeningSocket.all(in: "/proc/thread-self/net")) ?? []
        guard let inode = sockets.first(where: { $0.port == port })?.inode,
            let process = RunningProcess.all().first(where: { $0.holds(socket: inode) })
        else { return nil }
        guard process.pid != getpid() else { return "a service or a container that publishes it" }
        let name = (try? Files.readText("/proc/\(process.pid)/comm", limit: 64).trimmed) ?? "a program"
        return "\(Terminal.harmless(name)) (process \(process.pid))"
    }
}
