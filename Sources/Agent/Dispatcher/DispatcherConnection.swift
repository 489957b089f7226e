public import Model

/// A connection to a manager, as the dispatcher session needs it: whole messages, in order.
public protocol DispatcherConnection: Sendable {
    func send(_ message: AgentMessage) async throws
    /// The next message; nil when the manager has closed.
    func receive() async throws -> ManagerMessage?
    func close()
    /// Opens one more connection to the manager, answers its requests about containers of this node on it, and returns when it ends.
    func serveContainerCalls() async throws
}

extension DispatcherConnection {
    /// Of a connection whose manager asks for none.
    public func serveContainerCalls() async throws {}
}

/// Finds a manager to talk to.
public protocol DispatcherConnector: Sendable {
    /// Connects to one of these, the first that answers; an empty list means: to one it knows by itself.
    ///
    /// - Parameter turn: see `DispatchLimits.turn(heartbeat:)`.
    func connect(to managers: [ManagerEndpoint], turn: Duration) async throws -> any DispatcherConnection
}
