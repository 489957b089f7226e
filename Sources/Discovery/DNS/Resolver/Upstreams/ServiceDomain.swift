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

    /// The addresses of a service's tasks on the networks of `view`, for a name such as `web.service.consul`. Nil if it is on none
    /// of them, and for other tags than those of a leader check, which only the server knows.
    func tasks(_ name: DomainName, in view: NameView) -> NameTable.Addresses? {
        guard contains(name),
            case .service(let service, let tag) = DirectoryName(name.lowercased, domain: domain, datacenter: datacenter)
        else { return nil }
        func addresses(_ group: String) -> NameTable.Addresses? {
            guard let name = try? DomainName(labels: [group.utf8, service.utf8].map { Array($0) }),
                case .addresses(let addresses) = view.resolve(name)
            else { return nil }
            return addresses
        }
        guard let tag else { return addresses("tasks") }
        guard ["leader", "follower"].contains(tag), let all = addresses("tasks"), let followers = addresses("followers")
        else { return nil }
        let wantsFollowers: Bool = tag == "follower"
        return NameTable.Addresses(
            ipv4: all.ipv4.filter { followers.ipv4.contains($0) == wantsFollowers },
            ipv6: all.ipv6.filter { followers.ipv6.contains($0) == wantsFollowers })
    }
}
