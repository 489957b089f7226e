package import Model
import Synchronization

/// The connections of agents that have not registered yet. Those of a large cluster wait here until this manager leads.
package final class StandbyAgents: Sendable {
    private struct State {
        var arrivals: UInt64 = 0
        /// The connections, by the number of their arrival. The cluster port limits the connections of each node.
        var connections: [UInt64: any DispatchConnection] = [:]
    }

    private let state = Mutex(State())

    package init() {}

    var count: Int { state.withLock { $0.connections.count } }

    /// Waits for the agent's first message; nil when it has closed the connection.
    package func firstMessage(on connection: any DispatchConnection) async throws -> AgentMessage? {
        let arrival = state.withLock { state in
            state.arrivals += 1
            state.connections[state.arrivals] = connection
            return state.arrivals
        }
        defer { state.withLock { $0.connections[arrival] = nil } }
        return try await connection.receive()
    }

    /// Tells all waiting agents that this manager leads. Nothing else was sent on their connections, so no send has to wait.
    package func invite(naming managers: [ManagerEndpoint]) async {
        for (_, connection) in state.withLock({ $0.connections }).sorted(by: { $0.key < $1.key }) {
            if Task.isCancelled { return }
            try? await connection.send(.managers(managers))
        }
    }
}
