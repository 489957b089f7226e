import Model
import Platform
import Synchronization

/// Passes the requests of nodes for identity tokens to the feature that signs them.
extension Dispatcher {
    /// Returns tokens by task ID, for those of the tasks that the node may have.
    package typealias IdentitySigner =
        @Sendable (_ taskIDs: [String], _ nodeID: String) async throws -> [String: String]

    /// Uses this signer from now on, and tells the nodes that have requested tokens to renew them.
    package func signIdentityTokens(with signer: @escaping IdentitySigner) {
        identitySigner = signer
        for session in sessions.values where session.usesIdentities.withLock({ $0 }) {
            // An agent that does not read must not delay the others. The task ends with the connection at the latest.
            Task { try? await session.connection.send(.renewIdentityTokens) }
        }
    }

    /// The node repeats a request that gets no response.
    func sendIdentityTokens(of taskIDs: [String], to session: AgentSession) async throws {
        session.usesIdentities.withLock { $0 = true }
        guard let identitySigner else {
            needsIdentitySigner = true
            return identityDemand.wake()
        }
        // The state of a deposed leader may still have tasks that were stopped since.
        guard !members.isStalled else { return }
        let tokens = try await identitySigner(Array(taskIDs.prefix(TaskIdentity.tasksPerRequest)), session.nodeID)
        if !tokens.isEmpty { try await session.connection.send(.identityTokens(tokens)) }
    }
}
