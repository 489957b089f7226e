import Overlay
import Platform

/// Containers on networks of the cluster.
extension LocalNetworks {
    /// From now on; nil while the node is in no cluster.
    func use(_ overlay: (any OverlayNetworking)?) { self.overlay = overlay }

    /// Whether a word may be the name of one of the cluster's networks: only a manager could say. It may be so although an ID of this
    /// node's networks begins like that.
    func mayBeOfCluster(_ name: String) -> Bool { overlay != nil && !list().contains { $0.words.contain(name) } }

    /// Has a container on the networks that this node does not have, and on no others of the cluster.
    ///
    /// - Parameter place: its place on the networks of this node.
    func connect(
        _ record: ContainerRecord, to names: [String], in path: String, _ place: ContainerPlace
    ) async throws -> OverlayPlace {
        guard let overlay else {
            if let name = names.first {
                // Says so if it may be several.
                _ = try find(name)
                throw NetworkWords.missing(name)
            }
            return OverlayPlace(endpoints: [])
        }
        let wanted = record.specification.standalone?.networkOptions.endpoints ?? [:]
        for name in names {
            guard let setting = wanted[name]?.settingOfBridges else { continue }
            throw EngineError(
                .unsupported,
                "\(setting) is not supported on the overlay network \(name.prefix(100)). "
                    + "Leave it out, or use a network with the driver bridge")
        }
        return try await overlay.connect(
            OverlayMember(
                id: record.id, name: record.name, image: record.specification.image,
                hostname: Self.hostname(of: record),
                sandbox: OverlaySandbox(containerID: record.id, path: path, leadsOut: place.exit == nil),
                endpoints: names.map {
                    .init(network: $0, aliases: wanted[$0]?.aliases ?? [], address: wanted[$0]?.address)
                }))
    }

    /// Its endpoints on networks of the cluster. What it had already keeps its ID.
    static func endpoints(
        _ cluster: OverlayPlace, _ options: ContainerNetworkOptions, _ former: ContainerPlace?
    ) -> [ContainerPlace.Endpoint] {
        cluster.endpoints.map { endpoint in
            let wish = options.named(by: cluster.endpoints.map(\.words)).endpoints[endpoint.networkName]
            var new = ContainerPlace.Endpoint(endpoint, aliases: wish?.aliases ?? [])
            if let known = former?.endpoints.first(where: { $0.networkID == new.networkID }) { new.id = known.id }
            return new
        }
    }
}

extension EndpointOptions {
    /// The name of a given setting that overlay networks lack.
    fileprivate var settingOfBridges: String? {
        if ipv6Address != nil { return "a chosen IPv6 address" }
        if mac != nil { return "a chosen MAC address" }
        return interface == nil ? nil : "a link-local address or a driver option"
    }
}

extension NodeEngine {
    /// Lets containers join networks of the node's cluster; nil: there is none any more.
    public func use(_ overlay: (any OverlayNetworking)?) async { await networks.use(overlay) }
}
