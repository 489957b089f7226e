import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import APIClient
@testable import Stacks

@Suite(.timeLimit(.minutes(15))) final class GitHostClientTests: Sendable {
    private let clock = HandClock()
    /// The next answers of the git host. Then it answers with an empty list.
    private let answers = Mutex<[(status: Int, headers: HTTPHeaders)]>([])
    private let requests = Mutex<[(path: String, token: String?, state: String?)]>([])

    private func status(_ state: StackSettings.CommitStatus.State) -> StackSettings.CommitStatus {
        .init(state, of: String(repeating: "a", count: 40), text: "", at: clock.wall)
    }

    /// - Parameter body: gets the API, and another address of the same server.
    private func withHost(_ body: (GitHostAPI, String) async throws -> Void) async throws {
        let loop = try EventLoop(name: "git")
        defer { loop.stop() }
        let server = HTTPServer(loop: loop) { [self] request in
            let sent = try? JSON.decode([String: String].self, from: try await request.body.collect(upTo: 1 << 10))
            requests.withLock { $0.append((request.path, request.headers["Authorization"], sent?["state"])) }
            let answer = answers.withLock { $0.isEmpty ? (status: 200, headers: HTTPHeaders()) : $0.removeFirst() }
            return HTTPResponse(HTTPStatus(answer.status), headers: answer.headers, body: HTTPBody(Array("[]".utf8)))
        }
        let local = try #require(SocketAddress.parse("127.0.0.1:0"))
        var upstream = StackSettings.Upstream(url: "git@git.test:team/shop.git", intervalSeconds: 60, token: "")
        upstream.apiURL = "http://\(try server.listen(on: local))/api/v1"
        upstream.apiToken = "t"
        let api = try #require(GitHostAPI(upstream, client: GitHostClient(clock: clock)))
        try await body(api, "http://\(try server.listen(on: local))")
        await server.shutdown(within: .zero)
    }

    @Test func redirectsKeepTheStatusAndOnlyTheSameServerGetsTheToken() async throws {
        try await withHost { api, other in
            answers.withLock { $0 = [(301, ["Location": "/renamed"]), (307, ["Location": other + "/moved"])] }
            #expect(await api.report([status(.success)], stack: "shop") == nil)
            let seen = requests.withLock { $0.dropFirst().map { [$0.path, $0.token, $0.state] } }
            #expect(seen == [["/renamed", "Bearer t", "success"], ["/moved", nil, "success"]])
            answers.withLock { $0 = Array(repeating: (302, ["Location": "/again"]), count: 10) }
            await #expect(throws: Failure.self) { try await api.openPulls() }
        }
    }

    @Test(
        arguments: [
            (429, ["Retry-After": "120"]), (503, ["Retry-After": "Tue, 14 Nov 2023 22:15:20 GMT"]),
            (403, ["X-RateLimit-Remaining": "0", "X-RateLimit-Reset": "1700000120"]),
        ] as [(Int, HTTPHeaders)])
    func nothingIsSentDuringAPauseAndThenTheNewestStatus(code: Int, headers: HTTPHeaders) async throws {
        try await withHost { api, _ in
            answers.withLock { $0 = [(code, headers)] }
            var unsent = await api.report([status(.pending)], stack: "shop") ?? []
            clock.advance(by: .seconds(119))
            unsent = await api.report([status(.success)] + unsent, stack: "shop") ?? []
            await #expect(throws: GitHostClient.Unavailable.self) { try await api.openPulls() }
            clock.advance(by: .seconds(1))
            #expect(await api.report(unsent, stack: "shop") == nil)
            let states = requests.withLock { $0.map(\.state) }
            #expect(states == ["pending", "success"])
        }
    }

    @Test(arguments: [(502, true), (422, false)]) func statusIsKeptUnlessItIsRefused(code: Int, isKept: Bool)
        async throws
    {
        try await withHost { api, _ in
            answers.withLock { $0 = [(code, [:])] }
            #expect(await (api.report([status(.failure)], stack: "shop") != nil) == isKept)
        }
    }
}
