import Access
import HTTP
import Model
import Planning
import Platform
import Store

/// `GET /cluster/audit`: the newest entries of the nodes' audit logs, the newest first.
struct AuditRoute: Sendable {
    private enum Limits {
        /// The nodes that are asked. Managers come first, because only they take calls about the cluster.
        static let nodes = 100
        static let answer: Duration = .seconds(3)
    }

    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/audit", .admin(.cluster, .all).unaudited) { api, _ in
            try .json(await Self(api: api).listing())
        }
    }

    private func listing() async -> AuditListing {
        let all = api.snapshot.all(Node.self) { !$0.status.hasLeft }
        let nodes = all.filter { $0.spec.role == .manager } + all.filter { $0.spec.role != .manager }
        var listing = AuditListing()
        await withTaskGroup(of: (String, [AuditListing.Entry]?).self) { group in
            for node in nodes.prefix(Limits.nodes) {
                group.addTask { (node.description.hostname, try? await ask(node)) }
            }
            for await (name, entries) in group {
                if entries == nil { listing.missingNodes.append(name) }
                for var entry in entries ?? [] {
                    entry.node = name
                    listing.entries.append(entry)
                }
            }
        }
        listing.entries = Array(listing.entries.sorted { $0.time > $1.time }.prefix(AuditListing.entryLimit))
        listing.missingNodes.sort()
        return listing
    }

    private func ask(_ node: Node) async throws -> [AuditListing.Entry]? {
        guard let client = api.client(of: node) else { return nil }
        return try await withTimeLimit(Limits.answer, on: api.clock) {
            try await client.callNode(.get, AuditListing.nodePath, json: nil).decode([AuditListing.Entry].self)
        }
    }
}
