import Platform

/// The domain of services and nodes, for which this node has a server of its own. The daemon writes it down for the resolver, which may be
/// that of a former daemon.
public struct ServiceDomain: Sendable, Equatable {
    private static let fileName = "service-domain"

    let domain: DomainName
    let datacenter: String
    /// Who answers for the domain.
    let server: SocketAddress

    /// As the server is told to answer; nil where the domain is no name.
    public init?(_ settings: DNSServerSettings) {
        guard let domain = try? DomainName(settings.domain) else { return nil }
        self.domain = domain
        datacenter = settings.datacenter
        server =
            switch settings.address {
            case .ipv4(.any, let port): .ipv4(.loopback, port)
            case .ipv6(.any, let port): .ipv6(.loopback, port)
            default: settings.address
            }
    }

    /// Reads what `publish` has written.
    init?(_ text: String) {
        let words = text.words
        guard words.count == 3, let domain = try? DomainName(words[0]),
            let server = SocketAddress.parse(String(words[2]))
        else { return nil }
        (self.domain, datacenter, self.server) = (domain, String(words[1]), server)
    }

    /// Tells the resolver of a run directory, which notices within two seconds.
    ///
    /// - Parameter domain: nil where nobody answers for one: its names are foreign.
    public static func publish(_ domain: ServiceDomain?, in runDirectory: String) throws {
        let path = "\(runDirectory)/\(fileName)"
        guard let domain else { return try Files.unlink(path) }
        try Files.write(
            "\(path).new", Array("\(domain.domain) \(domain.datacenter) \(domain.server)\n".utf8), mode: 0o600)
        try Files.rename("\(path).new", to: path)
    }

    static func file(in runDirectory: String) -> FollowedFile { FollowedFile(path: "\(runDirectory)/\(fileName)") }

    func contains(_ name: DomainName) -> Bool { name.isWithin(domain) }

    /// What the tasks of a service are called on their own networks, for a name such as `web.service.consul`.
    func tasks(_ name: DomainName) -> DomainName? {
        guard contains(name),
            case .service(let service, nil) = DirectoryName(name.lowercased, domain: domain, datacenter: datacenter)
        else { return nil }
        return try? DomainName(labels: ["tasks".utf8, service.utf8].map { Array($0) })
    }
}
