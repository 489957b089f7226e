import DNS
import Discovery
import Platform

/// The catalog as the DNS server reads it.
struct CatalogDirectory: ServiceDirectory {
    let catalog: CatalogKeeper
    let datacenter: String
    /// Whether reads of services need no token: a DNS query cannot show one.
    let isOpen: @Sendable () -> Bool
    let time: any TimeSource
    /// This node's name, for prepared queries that want to be near.
    var node = ""
    /// Whether the node is in a cluster, or is starting and may be in one.
    var expectsCatalog: @Sendable () -> Bool = { false }

    var isLoaded: Bool { catalog.current.revision > 0 || !expectsCatalog() }

    /// The largest number stands for a catalog that is closed.
    var revision: UInt64 { isOpen() ? catalog.shown.revision : .max }

    func instances(of service: String, tag: String?) -> [DirectoryEntry]? {
        guard isOpen() else { return nil }
        let catalog = catalog.shown
        var instances = catalog.instances(of: service)
        if let tag {
            let tag = tag.lowercased()
            instances.removeAll { !$0.service.tags.contains { $0.lowercased() == tag } }
        }
        if instances.isEmpty { return nil }
        return instances.filter { $0.status != .critical }.map(DirectoryEntry.init)
    }

    func choice(ofQuery name: String, for client: HostAddress?) -> DirectoryChoice? {
        let origin = QueryOrigin(node: node, address: client.map { "\($0)" })
        let result = try? catalog.shown.run(query: name, from: origin, at: time.wall, isOpen: isOpen())
        return result.map { found in
            DirectoryChoice(
                entries: found.instances.map(DirectoryEntry.init), nearest: found.nearest, timeToLive: found.timeToLive)
        }
    }

    func node(named name: String) -> DirectoryEntry? {
        guard isOpen(), let node = catalog.shown.node(named: name) else { return nil }
        return DirectoryEntry(
            node: node.name, nodeAddress: node.address, meta: node.meta, otherAddress: node.otherAddress)
    }

    func names(of address: HostAddress) -> [String] {
        guard isOpen() else { return [] }
        let catalog = catalog.shown
        let nodes = catalog.nodes(at: "\(address)").map { "\($0.name).node.\(datacenter)" }
        let services = Set(catalog.instances(at: "\(address)").map { "\($0.service.name).service.\(datacenter)" })
        return nodes + services.sorted()
    }
}

extension DirectoryEntry {
    fileprivate init(_ instance: CatalogInstance) {
        let (node, service) = (instance.node, instance.service)
        let isWarning = instance.status == .warning
        self.init(
            node: node.name, address: service.address, nodeAddress: node.address, port: service.port,
            weight: isWarning ? service.weights.warning : service.weights.passing, meta: service.meta,
            health: isWarning ? .warning : .passing, otherAddress: instance.otherAddress)
    }
}
