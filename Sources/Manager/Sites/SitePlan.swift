internal import Model
internal import Platform
internal import Store

/// The `SiteMap` of one snapshot. Only nodes that changed are read again. Pure.
struct SitePlan: Sendable {
    private struct Entry: Sendable, Equatable {
        let member: SiteMap.Member?
        /// The public addresses of a node behind NAT; nil for a node whose version announces none.
        let senders: [IPv4Address]?

        init(_ node: Node) {
            member = SiteMap.Member(node)
            let host = node.description.hostNetwork
            let isOwn = { (address: IPv4Address) in host?.subnets.contains { $0.contains(address) } == true }
            let isTranslated = node.dataPathAddress.flatMap { IPv4Address($0) }.map { !isOwn($0) } ?? false
            let outer = isTranslated && member?.usesSiteAddress != true ? host?.publicAddresses ?? [] : []
            // A node that has joined and not registered yet has no level.
            let isCurrent = node.reaches(dispatchLevel: DispatchLevel.sites) || member != nil || node.status.hasLeft
            senders = isCurrent ? outer.compactMap { IPv4Address($0) } : nil
        }
    }

    private(set) var map = SiteMap()
    /// Changes when the map does.
    private(set) var edition: UInt64 = 0
    private var nodes = Projection<Node, Entry> { Entry($0) }

    init(_ snapshot: Snapshot, after former: SitePlan? = nil) {
        if let former { self = former }
        nodes.follow(snapshot)
        guard nodes.edition != former?.nodes.edition else { return }
        var next = SiteMap()
        let members = nodes.entries.lazy.compactMap(\.value.member)
        let site = members.first?.site
        if members.contains(where: { $0.site != site || $0.usesSiteAddress }) {
            next.members = Array(members.prefix(SiteMap.memberLimit))
        }
        if nodes.entries.allSatisfy({ $0.value.senders != nil }) {
            next.otherSenders = Set(nodes.entries.flatMap { $0.value.senders ?? [] }).sorted()
        }
        guard next != map else { return }
        map = next
        edition += 1
    }
}

extension SiteMap.Member {
    /// Nil for a node that cannot have tunnels.
    fileprivate init?(_ node: Node) {
        guard let end = node.description.siteEnd, let dataPath = node.dataPathAddress.flatMap({ IPv4Address($0) }),
            case .ipv4(let host, _)? = node.clusterAddress.flatMap(SocketAddress.parse)
        else { return nil }
        // A node can announce no other address inside the tunnels than its own.
        let own = SiteAddress(of: node.id).node
        guard [host, dataPath].allSatisfy({ $0 == own || !SiteAddress.contains($0) }) else { return nil }
        self.init(
            nodeID: node.id, site: node.site, isManager: node.currentRole == .manager, clusterHost: host,
            dataPath: dataPath, end: end)
        if !isManager { self.end.links = nil }
    }

    var usesSiteAddress: Bool { SiteAddress.contains(dataPath) }
}
