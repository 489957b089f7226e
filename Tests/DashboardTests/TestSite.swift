import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Dashboard

/// A site over an API that records its requests, with a clock that the test moves.
final class TestSite: Sendable {
    private final class Requests: Sendable {
        let all = Mutex<[HTTPRequest]>([])
    }

    let clock = HandClock()
    let links: LinkSessions
    let site: DashboardSite
    private let requests = Requests()

    init(files: PageFiles = PageFiles(), api: @escaping HTTPHandler = { _ in .text("answer") }) {
        links = LinkSessions(time: clock) { [requests] request in
            requests.all.withLock { $0.append(request) }
            return try await api(request)
        }
        site = DashboardSite(sessions: links, files: files, time: clock)
    }

    /// The requests that have reached the API.
    var forwarded: [HTTPRequest] { requests.all.withLock { $0 } }

    func send(
        _ method: HTTPMethod, _ target: String, as secret: String? = nil, headers: HTTPHeaders = [:], body: String = ""
    ) async -> HTTPResponse {
        var request = HTTPRequest(method, target, headers: headers, body: HTTPBody(body))
        request.headers["Host"] = headers["Host"] ?? "127.0.0.1:9470"
        if let secret { request.headers["Authorization"] = "Bearer \(secret)" }
        return await site.respond(to: request)
    }

    func redeem(_ code: String) async -> HTTPResponse { await send(.post, "/session", body: #"{"Code":"\#(code)"}"#) }

    /// Opens a session with a new link, and returns its secret.
    func logIn() async throws -> String {
        try #require(try await redeem(links.makeCode()).decode([String: String].self)["Secret"])
    }
}

extension HTTPResponse {
    var text: String {
        get async throws { String(decoding: try await body.collect(upTo: 1 << 20), as: UTF8.self) }
    }
}
