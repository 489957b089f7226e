import HTTP
import Model
import Platform

/// Requests about the containers of nodes.
extension Dispatcher {
    /// Whether a node can be asked about its containers now; false while it is not connected to this manager.
    package func isConnected(_ nodeID: String) -> Bool { sessions[nodeID] != nil }

    /// Has a node open a connection for requests about its containers: a manager cannot connect to a worker.
    ///
    /// Right after an election, it waits for the node to register.
    package func callContainers(of nodeID: String) async throws {
        while sessions[nodeID] == nil, liveness.isNewTerm(at: clock.monotonic) {
            try await clock.pause(for: .milliseconds(50))
        }
        guard let session = sessions[nodeID] else {
            throw HTTPError(.serviceUnavailable, "node \(nodeID) is not connected to the leader")
        }
        try await session.connection.send(.callContainers)
    }
}
