import Model
import Planning
import Platform
import Store

/// The `SiteMap` of one snapshot. Only nodes that changed are read again. Pure.
struct SitePlan: Sendable {
    private enum Limits {
        /// The probes that a node gets if all others use it.
        static let probesPerSecond = 1_000
        /// The seconds between two rounds of probes. There are few steps, because each one is a message to all nodes.
        static let probePeriods: [Int] = [1, 2, 5]
        static let longestProbePeriod = 10
    }

    private struct Entry: Sendable, Equatable {
        let member: SiteMap.Member?
        /// The public addresses of a node behind NAT.
        let senders: [IPv4Address]
        let isDown: Bool
        let createdAt: Timestamp

        init(_ node: Node) {
            isDown = node.status.state == .down || node.status.hasLeft
            createdAt = node.createdAt
            member = SiteMap.Member(node)
            let host = node.description.hostNetwork
            let isOwn = { (address: IPv4Address) in host?.subnets.contains { $0.contains(address) } == true }
            let isTranslated = node.dataPathAddress.flatMap { IPv4Address($0) }.map { !isOwn($0) } ?? false
            let outer = isTranslated && member?.usesSiteAddress != true ? host?.publicAddresses ?? [] : []
            senders = outer.compactMap { IPv4Address($0) }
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
            next.members = distinctMembers()
        }
        next.otherSenders = Set(nodes.entries.flatMap(\.value.senders)).sorted()
        let seconds = Limits.probePeriods.first { nodes.entries.count < $0 * Limits.probesPerSecond }
        next.probing = .init(seconds: seconds ?? Limits.longestProbePeriod)
        guard next != map else { return }
        map = next
        edition += 1
    }

    /// Each address and each key belongs to one member. A host that has joined again replaces its former node, and no node takes what
    /// an older one that is up has.
    private func distinctMembers() -> [SiteMap.Member] {
        let ranked = nodes.entries.sorted {
            ($0.value.isDown ? 1 : 0, $0.value.createdAt, $0.id) < ($1.value.isDown ? 1 : 0, $1.value.createdAt, $1.id)
        }
        var taken: Set<String> = []
        let members = ranked.compactMap(\.value.member).filter { member in
            let claims: Set = ["\(member.clusterHost)", "\(member.dataPath)", member.end.tunnel.publicKey]
            guard claims.isDisjoint(with: taken) else { return false }
            taken.formUnion(claims)
            return true
        }
        return members.prefix(SiteMap.memberLimit).sorted { $0.nodeID < $1.nodeID }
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
