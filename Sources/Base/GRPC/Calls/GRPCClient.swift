/// Calls the services of the other end of a connection.
public struct GRPCClient: Sendable {
    private let connection: HTTP2Connection

    public init(_ connection: HTTP2Connection) { self.connection = connection }

    /// Begins a call with messages both ways. Who lets go of it before its end takes it back.
    public func begin(_ method: String, metadata: [HeaderField] = []) throws -> GRPCCall {
        try GRPCCall(method, on: connection, metadata: metadata)
    }

    /// A call with one message each way.
    public func call(_ method: String, _ message: [UInt8], metadata: [HeaderField] = []) async throws -> [UInt8] {
        let call = try begin(method, metadata: metadata)
        try await call.send(message)
        try await call.endSending()
        let answer = try await call.onlyMessage()
        // The status follows.
        while try await call.receive() != nil {}
        return answer
    }
}
