public import Model
internal import Platform

/// The indexes of the node table. They answer the questions that each join raises without a pass over all nodes.
enum NodeIndex {
    /// Has the keys `manager` and `planned`. Registered workers are under neither.
    static let role = "role"
    static let manager = "manager"
    static let planned = "planned"
    /// Nodes that can have tunnels, by site. Those with an address inside the tunnels are under a second key.
    static let site = "site"
    /// All nodes, by the root certificates that they use.
    static let roots = "roots"
    /// Nodes that run a previous release. Its only key is its name.
    static let notUpgraded = "not-upgraded"

    static func roleKeys(of node: Node) -> [String] {
        let isManager = node.spec.role == .manager || node.currentRole == .manager
        var keys = isManager || node.role != nil ? [manager] : []
        if isManager || !node.hasItsCertificate || node.status.reason == .joined { keys.append(planned) }
        return keys
    }

    static func siteKeys(of node: Node) -> [String] {
        guard node.description.siteEnd != nil else { return [] }
        let key = "site \(node.site ?? "")"
        let address = node.dataPathAddress.flatMap { IPv4Address($0) }
        return address.map(SiteAddress.contains) == true ? [key, "tunnel"] : [key]
    }

    static func rootKeys(of node: Node) -> [String] { [node.certificate.map(key) ?? ""] }

    static func upgradeKeys(of node: Node) -> [String] {
        node.description.protocolVersion ?? 0 < ProtocolVersion.current && node.status.reason != .left
            ? [notUpgraded] : []
    }

    fileprivate static func key(of certificate: NodeCertificate) -> String {
        ([certificate.issuer] + Set(certificate.trusted).sorted()).joined(separator: " ")
    }
}

extension Snapshot {
    /// Managers, nodes that change their role, and nodes that have never registered, sorted by id.
    public var nodesWithRoleToPlan: [Node] { indexed(Node.self, by: NodeIndex.role, NodeIndex.planned) }

    /// Whether a node still runs a previous release. Meanwhile, nodes write and send only what the last release understands.
    public var isUpgrading: Bool { !table(Node.self).groups(in: NodeIndex.notUpgraded).isEmpty }

    /// The nodes that hold up the upgrade, sorted by id. A node that is down counts until it is upgraded or removed.
    public var nodesToUpgrade: [Node] { indexed(Node.self, by: NodeIndex.notUpgraded, NodeIndex.notUpgraded) }

    /// False if all nodes are in one site, and none has an address inside the tunnels between sites.
    public var mayNeedTunnels: Bool { table(Node.self).groups(in: NodeIndex.site).count > 1 }

    /// The nodes that have another issuer or trust other roots, or have not reported theirs, sorted by id.
    public func nodes(withOtherRootsThan wanted: NodeCertificate) -> [Node] {
        let key = NodeIndex.key(of: wanted)
        let others = table(Node.self).keys(in: NodeIndex.roots).filter { $0 != key }
        return others.flatMap { indexed(Node.self, by: NodeIndex.roots, $0) }.sorted { $0.id < $1.id }
    }
}
