/// Services that the other end of a connection may call.
public struct GRPCServer: Sendable {
    /// Errors that it throws become the status of the call.
    public typealias Handler = @Sendable (GRPCCall) async throws -> Void

    private var handlers: [String: Handler] = [:]

    public init() {}

    /// Answers a method, `/package.Service/Method`.
    public mutating func on(_ method: String, _ handler: @escaping Handler) { handlers[method] = handler }

    /// Answers a method with one message each way.
    public mutating func answer(
        _ method: String, _ handler: @escaping @Sendable (_ message: [UInt8], GRPCCall) async throws -> [UInt8]
    ) {
        on(method) { call in try await call.send(handler(try await call.onlyMessage(), call)) }
    }

    /// Serves a connection until it ends.
    public func serve(_ connection: HTTP2Connection) async { await connection.run { await answer($0) } }

    private func answer(_ stream: HTTP2Stream) async {
        guard let call = await GRPCCall(accepting: stream) else { return }
        do {
            guard let handler = handlers[call.method] else {
                throw GRPCStatus(.unimplemented, "\(call.method.prefix(200)) is not supported")
            }
            try await handler(call)
            call.end(nil)
        } catch {
            call.end(GRPCStatus(describing: error))
        }
    }
}
