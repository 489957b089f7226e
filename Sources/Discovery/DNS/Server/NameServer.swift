import Glibc
public import Platform
import Synchronization

/// Serves the cluster's domain by DNS, from what a directory holds in memory.
public final class NameServer: Sendable {
    private enum Limit {
        /// Threads that answer datagrams, unless the settings say how many.
        static let threads = 4
        /// Tries to find a port that is free for UDP and TCP, where the kernel chooses it.
        static let ports = 16
    }

    private struct Running: Sendable {
        var datagrams: [DatagramServer]
        var listener: SocketListener
    }

    private let settings: DNSServerSettings
    private let zone: DirectoryZone
    private let loop: EventLoop
    private let counters: NameServerCounters
    private let running = Mutex<Running?>(nil)

    /// Fails where the domain or the datacenter is not a domain name.
    ///
    /// - Parameter loop: for streams and upstream servers; datagrams have threads of their own.
    public init(
        _ settings: DNSServerSettings, directory: any ServiceDirectory, loop: EventLoop, metrics: Metrics = .shared
    ) throws {
        self.settings = settings
        self.loop = loop
        zone = try DirectoryZone(settings, directory: directory)
        counters = NameServerCounters(metrics)
    }

    deinit { stop() }

    /// Opens the sockets and answers from then on. Fails where another program has the address.
    ///
    /// - Returns: the address, with the port that the kernel chose where 0 was asked for.
    @discardableResult
    public func start() async throws -> SocketAddress { try open() }

    /// The same from the calling thread, in whose network namespace the sockets are.
    func open() throws -> SocketAddress {
        let threads = settings.threads ?? min(Limit.threads, max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))))
        var attempts = settings.address.port == 0 ? Limit.ports : 1
        while true {
            let sockets = try DatagramSocket.open(settings.address, count: threads)
            do {
                return try serve(sockets, at: sockets[0].address)
            } catch let error as SystemError where error.errno == EADDRINUSE && attempts > 1 {
                attempts -= 1
            }
        }
    }

    private func serve(_ sockets: [DatagramSocket], at address: SocketAddress) throws -> SocketAddress {
        let resolver = settings.upstreams.source.map {
            UpstreamResolver($0, own: address, counters: counters, loop: loop)
        }
        let streams = StreamServer(
            zone: zone, udpLimit: address.replyLimit, resolver: resolver, counters: counters, loop: loop)
        let listener = try SocketListener(on: address, loop: loop) { streams.accept($0) }
        let datagrams = sockets.map { DatagramServer($0, zone: zone, resolver: resolver, counters: counters) }
        for server in datagrams { server.start() }
        running.withLock { $0 = Running(datagrams: datagrams, listener: listener) }
        return address
    }

    /// Closes the sockets. Streams that are open end by themselves.
    public func stop() {
        let ended = running.withLock { running in
            defer { running = nil }
            return running
        }
        ended?.listener.close()
        for server in ended?.datagrams ?? [] { server.stop() }
    }
}

extension DNSServerSettings.Upstreams {
    /// The list of systemd-resolved's own name servers. Its stub, which is in the host's file, may ask us.
    private static let resolvedFile = "/run/systemd/resolve/resolv.conf"
    private static let resolvedStub = SocketAddress.ipv4(IPv4Address(127, 0, 0, 53), 53)

    var source: UpstreamSource? {
        switch self {
        case .none: return nil
        case .host:
            var host = UpstreamSource(file: UpstreamServers.hostFile)
            return host.current().servers == [Self.resolvedStub] ? UpstreamSource(file: Self.resolvedFile) : host
        case .file(let path): return UpstreamSource(file: path)
        case .servers(let servers): return UpstreamSource(fixed: UpstreamServers(servers))
        }
    }
}
