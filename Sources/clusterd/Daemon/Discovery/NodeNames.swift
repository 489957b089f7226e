import DNS
import Platform

/// This node's DNS server for services and nodes. Containers run without it, so a port that is in use is only a warning.
actor NodeNames {
    private var server: NameServer?
    /// Why there is none although there should be, and what to do.
    private(set) var problem: String?
    private let log = Logger("dns")

    /// - Parameter runDirectory: of the resolver, which sends it the queries of containers.
    func start(
        _ settings: DNSServerSettings, _ directory: CatalogDirectory, runDirectory: String, loop: EventLoop
    ) async {
        do {
            let server = try NameServer(settings, directory: directory, loop: loop)
            var settings = settings
            settings.address = try await server.start()
            self.server = server
            try ServiceDomain.publish(ServiceDomain(settings), in: runDirectory)
            log.info("answering DNS queries", ["on": settings.address, "domain": settings.domain])
        } catch {
            try? ServiceDomain.publish(nil, in: runDirectory)
            problem =
                "DNS queries for services are not served: \(error). Use --dns-addr to choose another address or off"
            log.warning(
                "cannot answer DNS queries for services", ["error": "\(error)", "next": "--dns-addr IP:PORT, or off"])
        }
    }

    func stop() {
        server?.stop()
        server = nil
    }
}
