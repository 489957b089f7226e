import Model
import Scheduler
package import Store

/// The nodes that the settings choose for the proxy. They are looked for again only when nodes or settings change.
package struct ProxyNodes: Sendable {
    /// Those that have HAProxy, sorted. A node that is down or drained stays one: names in DNS still point to it.
    package private(set) var ids: [String] = []
    /// Those among them whose proxy gets no new table, because the node is down or its daemon is stopped.
    package private(set) var absent: [String] = []
    /// Those that lack it, or whose version knows no routes.
    package private(set) var lacking: [String] = []
    /// Changes when `ids` does.
    package private(set) var edition: UInt64 = 0
    private var stamps: [UInt64] = []

    package init() {}

    package mutating func follow(_ snapshot: Snapshot) {
        let stamps = [snapshot.stamp(of: Node.self), snapshot.stamp(of: ProxyConfiguration.self)]
        guard stamps != self.stamps else { return }
        // Constraints that cannot be read were refused by the API.
        let constraints = snapshot.proxySettings.constraints.flatMap { try? ConstraintSet($0) }
        let chosen = snapshot.all(Node.self) {
            !$0.status.hasLeft && constraints?.isSatisfied(by: NodeTraits($0)) != false
        }
        let hasProxy = { (node: Node) in node.features?.contains(.routes) == true && node.has(.haproxy) }
        let present = chosen.filter(hasProxy).map(\.id)
        absent = chosen.filter { hasProxy($0) && ($0.status.state == .down || $0.status.isStopped) }.map(\.id)
        if present != ids { edition += 1 }
        (ids, lacking, self.stamps) = (present, chosen.filter { !hasProxy($0) }.map(\.id), stamps)
    }
}
