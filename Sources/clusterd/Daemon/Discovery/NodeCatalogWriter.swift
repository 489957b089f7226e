import Discovery
import HTTP
import Synchronization

/// Writes what clients register at this node: to the cluster's leader, or without a cluster to the node's own catalog.
final class NodeCatalogWriter: CatalogWriter {
    private struct Owner {
        weak var node: DiscoveryNode?
    }

    private let owner = Mutex(Owner())

    /// Says whose it is. Before that it writes nothing.
    func begin(for node: DiscoveryNode) { owner.withLock { $0.node = node } }

    /// Returns once this node's catalog shows the changes.
    func write(_ changes: [CatalogChange]) async throws {
        guard let node = owner.withLock({ $0.node }) else { throw CancellationError() }
        if let member = node.member, member.isLeading { return try await member.catalogWriter.write(changes) }
        guard let reach = node.worker.reach else {
            if let delay = node.delay { throw delay }
            // It is becoming a manager: its catalog follows the state.
            guard node.member == nil else { throw DiscoveryMember.noLeader }
            // They need the node that they are on.
            let own = CatalogChange.put(.node(node.ownNode))
            return node.catalog.apply([own] + changes, at: node.catalog.current.revision + 1)
        }
        let answer = try await reach.send(
            HTTPRequest(.put, DiscoveryHost.catalogPath, body: HTTPBody(CatalogCoding.encoded(changes))))
        guard answer.status.isSuccess else { throw try await HTTPError(answer) }
        try await node.reach(answer)
    }
}
