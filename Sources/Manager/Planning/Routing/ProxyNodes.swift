import Model
import Scheduler
package import Store

/// The nodes that the settings choose for the proxy. They are looked for again only when nodes or settings change.
package struct ProxyNodes: Sendable {
    /// Those that have HAProxy, sorted. A node that is down or drained stays one: names in DNS still point to it.
    package private(set) var ids: [String] = []
    /// Those among them whose proxy gets no new table, because the node is down or its daemon is away.
    package private(set) var absent: [String] = []
    /// Those that lack it.
    package private(set) var lacking: [String] = []
    /// Changes when `ids` does.
    package private(set) var edition: UInt64 = 0
    private var settingsStamp: UInt64?
    private var nodes = Projection<Node, Standing> { _ in .notChosen }

    private enum Standing {
        case notChosen, lacking, absent, present
    }

    package init() {}

    package mutating func follow(_ snapshot: Snapshot) {
        var known: UInt64? = nodes.edition
        if settingsStamp != snapshot.stamp(of: ProxyConfiguration.self) {
            settingsStamp = snapshot.stamp(of: ProxyConfiguration.self)
            known = nil
            // Constraints that cannot be read were refused by the API.
            let constraints = snapshot.proxySettings.constraints.flatMap { try? ConstraintSet($0) }
            nodes = Projection { node in
                if node.status.hasLeft || constraints?.isSatisfied(by: NodeTraits(node)) == false { return .notChosen }
                guard node.has(.haproxy) else { return .lacking }
                return node.status.state == .down || node.status.awaitsDaemon ? .absent : .present
            }
        }
        nodes.follow(snapshot)
        guard nodes.edition != known else { return }
        let proxies: [String] = nodes.entries.filter { $0.value == .present || $0.value == .absent }.map(\.id)
        if proxies != ids { edition += 1 }
        ids = proxies
        absent = nodes.entries.filter { $0.value == .absent }.map(\.id)
        lacking = nodes.entries.filter { $0.value == .lacking }.map(\.id)
    }
}
