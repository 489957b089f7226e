import HTTP
import Model
import Platform
import Store

/// A prepared query, with what its own token allows: nodes that run it know no tokens.
struct KnownQuery: Codable, Sendable, Equatable {
    var query: PreparedQuery
    /// Whether the query's token may read what the query finds. Nil without one: then the rights of whoever runs it count.
    var isAllowed: Bool?
    /// When that token ends.
    var allowedUntil: Timestamp?

    init(_ query: PreparedQuery, in snapshot: Snapshot) {
        self.query = query
        // Without any token in the cluster there is no access control.
        guard !query.tokenID.isEmpty, TokenRoutes.areInUse(snapshot) else { return }
        let token = snapshot.get(AccessToken.self, query.tokenID)
        isAllowed = token.map { Self.allows(query, $0.policy) } ?? false
        allowedUntil = token?.expiresAt
    }

    /// Whether all instances of the query's service may be read, on whatever node.
    private static func allows(_ query: PreparedQuery, _ policy: AccessPolicy) -> Bool {
        if policy.allows(.read, .catalog) { return true }
        // A template makes up the name of its service.
        guard query.template == nil else { return false }
        // Only a rule for all nodes covers the empty name.
        return policy.allows(.read, .service, named: query.selection.service)
            && policy.allows(.read, .node, named: "")
    }

    /// Whether everybody may run it at that time; nil where the rights of whoever runs it count.
    func admitsAll(at now: Timestamp) -> Bool? {
        guard let isAllowed else { return nil }
        guard let allowedUntil else { return isAllowed }
        return isAllowed && now < allowedUntil
    }
}

extension HTTPError {
    /// The words that Consul's clients look for.
    static let noQuery = HTTPError(.notFound, "Query not found")
}
