import Model
import Platform
import Synchronization

/// One agent's session.
final class AgentSession: Sendable {
    let id = Identifier.random()
    let nodeID: String
    /// The number of its registration. A later session of the node replaces an earlier one.
    let arrival: UInt64
    let connection: any DispatchConnection
    /// Wakes its delivery.
    let signal = Signal()
    let challenges = Mutex(Challenges())
    /// Whether the agent has requested identity tokens.
    let usesIdentities = Mutex(false)

    init(nodeID: String, arrival: UInt64, connection: any DispatchConnection) {
        self.nodeID = nodeID
        self.arrival = arrival
        self.connection = connection
    }
}
