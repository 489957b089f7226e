import HTTP
public import Model
import Planning
import Platform
public import Store

/// Decides whether a joining node is reached through tunnels. Pure.
public struct SiteAdmission: Sendable {
    /// The sites of the latest admission. The next one reads only the nodes that have changed. A cluster of one site needs none.
    public struct Cache: Sendable {
        fileprivate var plan: SitePlan?

        public init() {}
    }

    private let snapshot: Snapshot
    private let map: SiteMap

    public init(_ snapshot: Snapshot, cache: inout Cache) {
        self.snapshot = snapshot
        cache.plan = snapshot.mayNeedTunnels ? SitePlan(snapshot, after: cache.plan) : nil
        map = cache.plan?.map ?? SiteMap()
    }

    /// The map for a node that has just been admitted; nil while no node needs a tunnel.
    public var sites: SiteMap? { map.members.isEmpty ? nil : map }

    /// A new node ID whose addresses inside the tunnels no other node has.
    public func newNodeID() -> String {
        let taken = Set(map.members.map { SiteAddress(of: $0.nodeID) })
        while true {
            let id = Identifier.random()
            if !taken.contains(SiteAddress(of: id)) { return id }
        }
    }

    /// Gives the joiner its network and the addresses that it announces.
    ///
    /// - Parameter neighbour: the ID of a manager that shares a private network with it; nil if the one that it has asked does not.
    /// - Returns: a warning if its traffic will cross the internet without encryption.
    /// - Throws: `HTTPError` 400 if other nodes could not reach it.
    public func place(_ joiner: inout Joiner, beside neighbour: String?) throws -> String? {
        let hasIPv4 = joiner.dataPathAddress != "\(IPv4Address.any)"
        let known = neighbour.flatMap { map[$0] }
        let isInFirstNetwork = neighbour != nil && known?.usesSiteAddress != true
        joiner.description.siteEnd?.network = nil
        if isInFirstNetwork, map.members.isEmpty { return plain(&joiner, warning: nil) }
        if let obstacle = obstacle(for: joiner) {
            guard hasIPv4, map.members.isEmpty else {
                throw HTTPError(.badRequest, "this node needs tunnels to other sites, but \(obstacle)")
            }
            return plain(
                &joiner,
                warning: "its overlay traffic is not encrypted, and needs an address that all nodes reach: \(obstacle)")
        }
        if isInFirstNetwork { return plain(&joiner, warning: nil) }
        let address = SiteAddress(of: joiner.nodeID).node
        joiner.description.siteEnd?.network = known.map(\.end.network) ?? joiner.nodeID
        joiner.address = "\(address):\(SocketAddress.parse(joiner.address)?.port ?? 0)"
        joiner.dataPathAddress = "\(address)"
        return nil
    }

    private func plain(_ joiner: inout Joiner, warning: String?) -> String? {
        joiner.description.siteEnd?.localAddress = nil
        return warning
    }

    /// Why the joiner and the cluster cannot have tunnels.
    private func obstacle(for joiner: Joiner) -> String? {
        let advice = "Install wireguard-tools and the current clusterd there, and leave its site-port set"
        if joiner.description.siteEnd == nil { return "it does not support them. \(advice)" }
        if snapshot.count(Node.self) >= SiteMap.memberLimit {
            return "a cluster with several sites has at most \(SiteMap.memberLimit) nodes"
        }
        let lacking = snapshot.all(Node.self) { $0.description.siteEnd == nil && !$0.status.hasLeft }
        return lacking.first.map { "the node \($0.description.hostname) does not support them. \(advice)" }
    }
}
