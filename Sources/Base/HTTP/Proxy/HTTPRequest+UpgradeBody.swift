import Platform

/// HAProxy removes `Upgrade` from a request with a body, and the Engine API starts commands with such requests. Behind a proxy, the
/// body therefore travels in a header.
extension HTTPRequest {
    private static let bodyField = "X-Martlet-Body"
    private static let bodyFieldBytes = 4096

    /// The request with its body in that header.
    public func withBodyInHeader() async throws -> HTTPRequest {
        var request = self
        request.headers[Self.bodyField] = Base64URL.text(try await body.collect(upTo: Self.bodyFieldBytes))
        request.body = .empty
        return request
    }

    /// Takes the body from that header, if the request has it.
    public mutating func restoreBodyFromHeader() {
        guard upgradeProtocol != nil, let bytes = headers[Self.bodyField].flatMap(Base64URL.bytes) else { return }
        headers[Self.bodyField] = nil
        headers["Content-Length"] = nil
        body = HTTPBody(bytes)
    }
}
