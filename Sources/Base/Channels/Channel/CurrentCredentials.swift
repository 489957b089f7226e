import Platform
internal import Synchronization

/// A node's present credentials. New connections use them; open ones keep those that they began with.
public final class CurrentCredentials: Sendable {
    private struct State: Sendable {
        let credentials: NodeCredentials
        /// Each context is created for its first connection. Many workers never accept one.
        lazy var client: TLSContext = .client(credentials)
        lazy var server: TLSContext = .server(credentials)

        init(_ credentials: NodeCredentials) { self.credentials = credentials }
    }
    private let state: Mutex<State>

    public init(_ credentials: NodeCredentials) { state = Mutex(State(credentials)) }

    public var value: NodeCredentials { state.withLock { $0.credentials } }

    /// Used by connections that begin from now on.
    public func replace(by credentials: NodeCredentials) {
        let next = State(credentials)
        state.withLock { $0 = next }
    }

    var client: TLSContext { state.withLock { $0.client } }
    var server: TLSContext { state.withLock { $0.server } }
}
