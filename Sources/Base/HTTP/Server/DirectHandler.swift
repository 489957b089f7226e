/// Answers simple requests in the event loop's callback, without waking the task of their connection.
public protocol DirectHandler: Sendable {
    /// Whether requests for this path and query are offered to the handler.
    func serves(target: String) -> Bool

    /// Answers a request that has arrived in full. It must not block, and a response must have a body of bytes.
    func respondDirectly(to request: HTTPRequest, body: [UInt8], reply: @escaping DirectAnswer.Reply) -> DirectAnswer
}

/// What a `DirectHandler` has done with a request.
public enum DirectAnswer: Sendable {
    /// Delivers a pending response from any thread. The closure that makes the response runs on the connection's loop.
    public typealias Reply = @Sendable (@escaping @Sendable () -> HTTPResponse) -> Void

    /// Nothing: the server's ordinary handler gets the request.
    case declined
    case response(HTTPResponse)
    /// The handler will reply exactly once.
    case pending
}
