public import Model

/// A connection to a manager, as the dispatcher session needs it: whole messages, in order.
public protocol DispatcherConnection: Sendable {
    func send(_ message: AgentMessage) async throws
    /// The next message; nil when the manager has closed.
    func receive() async throws -> ManagerMessage?
    func close()
    /// Opens one more connection to the manager, answers its requests about containers of this node on it, and returns when it ends.
    func serveContainerCalls() async throws
    /// True if a new leader has invited the node, together with thousands of others.
    var isInvited: Bool { get }
}

extension DispatcherConnection {
    /// Of a connection whose manager asks for none.
    public func serveContainerCalls() async throws {}

    /// False for a connection that the node has just opened.
    public var isInvited: Bool { false }
}

/// Finds a manager to talk to.
public protocol DispatcherConnector: Sendable {
    /// Connects to one of these, the first that answers; an empty list means: to one it knows by itself.
    ///
    /// - Parameter turn: see `DispatchLimits.turn(heartbeat:)`.
    func connect(to managers: [ManagerEndpoint], turn: Duration) async throws -> any DispatcherConnection
    /// Closes the connections that it keeps for later.
    func close()
}

extension DispatcherConnector {
    /// Does nothing, for a connector that keeps no connections.
    public func close() {}
}
