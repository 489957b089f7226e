import HTTP
package import Model
import Planning
import Platform
package import Store

/// The rules for rejoin tokens, with which a worker gets a new certificate for its node ID after the last one has expired.
///
/// A token stands in for the node's key, so both steps check the node in the transaction that writes.
package enum RejoinPolicy {
    /// Grants a new token, which replaces the node's previous one.
    ///
    /// - Throws: `HTTPError` 400 for a validity out of range, and 409 for a node that cannot rejoin.
    package static func issue(for node: Node, validity: Duration, in transaction: inout Transaction) throws
        -> RejoinTokenResponse
    {
        guard RejoinGrant.validityLimits.contains(validity) else {
            throw HTTPError(.badRequest, "the validity of a rejoin token must be from one second to 7 days")
        }
        if let reason = objection(to: node, at: transaction.now) { throw HTTPError(.conflict, reason) }
        // Like a join token, it names the root certificate that the node is to trust.
        guard let secrets = transaction.snapshot.all(ClusterSecrets.self).first,
            let token = JoinToken(secrets.joinTokens.worker)?.rejoining(node.id).description
        else { throw HTTPError(.serviceUnavailable, "the cluster is still being created. Try again in a moment") }
        let now = transaction.now
        let grant = RejoinGrant(id: node.id, createdAt: now, digest: digest(of: token), expiresAt: now + validity)
        try transaction.put(grant)
        return RejoinTokenResponse(token: token, expiresAt: grant.expiresAt)
    }

    /// Checks a token and deletes its grant. Only the holder of the right token learns anything about the node.
    ///
    /// - Returns: the ID of the node that may get a certificate.
    /// - Throws: `HTTPError` 403.
    package static func redeem(_ token: String, in transaction: inout Transaction) throws -> String {
        guard let nodeID = JoinToken(token)?.rejoiningNodeID, let grant = transaction.get(RejoinGrant.self, nodeID),
            Digest.constantTimeEqual(Array(grant.digest.utf8), Array(digest(of: token).utf8)),
            let node = transaction.get(Node.self, nodeID)
        else {
            throw HTTPError(
                .forbidden,
                "the rejoin token is invalid. It was used, replaced or not copied completely, or its node was removed. Run "
                    + "'clusterctl node rejoin-token NODE' on a manager for a new one")
        }
        guard transaction.now < grant.expiresAt else {
            throw HTTPError(
                .forbidden,
                "the rejoin token expired at \(grant.expiresAt). Run '\(node.rejoinCommand)' on a manager for a new one"
            )
        }
        if let reason = objection(to: node, at: transaction.now) { throw HTTPError(.forbidden, reason) }
        revoke(for: nodeID, in: &transaction)
        return nodeID
    }

    /// Deletes the node's grant, if it has one.
    static func revoke(for nodeID: String, in transaction: inout Transaction) {
        if transaction.snapshot.has(RejoinGrant.self, nodeID) { transaction.delete(RejoinGrant.self, nodeID) }
    }

    /// Why the node cannot rejoin; nil if it can.
    private static func objection(to node: Node, at now: Timestamp) -> String? {
        let name = "node \(node.spec.name ?? node.description.hostname)"
        guard node.currentRole == .worker, node.spec.role == .worker else {
            return
                "\(name) is a manager, which issues its own certificate when it starts. If it was promoted while it was "
                + "down, run 'clusterctl node demote \(node.id)' first"
        }
        if node.status.hasLeft { return "\(name) has left the cluster. Join its host as a new node" }
        // No connection outlasts its certificate, so there is no need to wait until the node counts as down.
        if let expiry = node.lockedOutAt, expiry <= now { return nil }
        return switch node.status.state {
        case .down: nil
        case .ready: "\(name) is connected, and renews its certificate automatically"
        case .unknown, .disconnected:
            "\(name) may still be connected. Try again when 'clusterctl node ls' shows it as down"
        }
    }

    private static func digest(of token: String) -> String { Digest.hex(Digest.sha256(token)) }
}
