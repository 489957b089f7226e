/// Settings that all connections of a server share.
struct ServerSettings: Sendable {
    let limits: HTTPLimits
    let handler: HTTPHandler
    let direct: (any DirectHandler)?
    let observer: HTTPServerObserver
    let render: @Sendable (HTTPError) -> HTTPResponse
}
