import HTTP
import Platform

/// Forwards the requests of one session to the API. Streamed answers end with the session.
struct SessionRelay: Sendable {
    let secret: String
    /// The browser, for the audit log.
    let peer: HTTPPeer
    let sessions: any SessionKeeper
    let time: any TimeSource

    /// Between two checks of the session of an open stream.
    static let sessionCheck: Duration = .seconds(2)
    /// The only headers of a browser that reach the API. Others could carry credentials, or ask for a raw stream.
    private static let forwardedHeaders = ["Accept", "Content-Type", "X-Registry-Auth"]
    /// Bytes that are read at a time from a WebSocket whose input is dropped.
    private static let ignoredInputBytes = 4096

    private struct Command: Decodable {
        let isRunning: Bool

        enum CodingKeys: String, CodingKey { case isRunning = "Running" }
    }

    /// - Parameter target: the API's path and query, percent-encoded.
    func forward(_ request: HTTPRequest, to target: String) async throws -> HTTPResponse {
        var onward = HTTPRequest(request.method, target, body: request.body)
        for name in Self.forwardedHeaders { onward.headers[name] = request.headers[name] }
        var response = try await call(onward)
        response.headers["Date"] = nil
        return held(response)
    }

    /// Answers with a WebSocket that carries the body of a GET request to the API.
    func stream(_ request: HTTPRequest, of path: String) async throws -> HTTPResponse {
        try Self.checkHandshake(request)
        let query = (request.target.cut(byte: "?").after ?? "").split(byte: "&")
            .filter { !$0.hasPrefix(bytes: "session=") }.joined(separator: "&")
        let answer = try await call(HTTPRequest(.get, query.isEmpty ? path : "\(path)?\(query)"))
        guard answer.status.isSuccess else { return answer }
        return held(
            try .webSocket(request) { socket in
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { try await answer.body.copy(to: HTTPBodyWriter(to: socket)) }
                    // Reading answers pings, and notices when the browser leaves.
                    group.addTask { while try await !socket.read(upTo: Self.ignoredInputBytes).isEmpty {} }
                    defer { group.cancelAll() }
                    try await group.next()
                }
            })
    }

    /// Starts a command that was created in a container, and answers with a WebSocket that carries its input and output.
    ///
    /// - Parameter exec: `/exec/ID`.
    func terminal(_ request: HTTPRequest, of exec: String) async throws -> HTTPResponse {
        try Self.checkHandshake(request)
        let started = try await call(
            HTTPRequest(
                .post, exec + "/start",
                headers: ["Connection": "Upgrade", "Upgrade": "tcp", "Content-Type": "application/json"],
                body: HTTPBody(#"{"Tty":true}"#)))
        guard let takeover = started.takeover else { return started }
        return held(
            try .webSocket(request) { socket in
                try await takeover(HangUpStream(base: socket) { await kill(exec) })
            })
    }

    /// A shell outlives its connection, as in Docker, and no browser could return to it.
    private func kill(_ exec: String) async {
        // Not structured, because the caller is cancelled when its session ends.
        _ = await Task {
            let command = try await sessions.send(HTTPRequest(.get, exec + "/json"), as: nil)
            guard try await command.decode(Command.self).isRunning else { return }
            _ = try await sessions.send(HTTPRequest(.post, exec + "/kill"), as: nil)
        }.result
    }

    /// Refuses a request that opens no WebSocket, before anything is started for it.
    private static func checkHandshake(_ request: HTTPRequest) throws {
        _ = try HTTPResponse.webSocket(request) { _ in }
    }

    private func call(_ request: HTTPRequest) async throws -> HTTPResponse {
        var request = request
        request.peer = peer
        return try await sessions.send(request, as: secret)
    }

    /// The answer with a body that is cancelled when the session ends.
    private func held(_ response: HTTPResponse) -> HTTPResponse {
        response.held { body in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await body() }
                group.addTask {
                    while true {
                        try await time.sleep(for: Self.sessionCheck)
                        try sessions.check(secret)
                    }
                }
                defer { group.cancelAll() }
                try await group.next()
            }
        }
    }
}
