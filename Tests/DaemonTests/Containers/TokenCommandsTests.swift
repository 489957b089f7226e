import Access
import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Daemon

@Suite(.timeLimit(.minutes(15))) struct TokenCommandsTests {
    /// A manager on which the token `ci` has started a detached command.
    private final class Site: Sendable {
        let clock = HandClock()
        let calls: OpenCalls
        let known: Mutex<AccessTokens?>
        let exitCode = Mutex<Int?>(nil)
        let kills = Mutex<[String]>([])

        init() async throws {
            let policy = AccessPolicy(rules: [.init(kind: .container, access: .write)])
            let token = AccessToken(id: "ci", createdAt: .zero, name: "ci", hash: "x", policy: policy)
            known = Mutex(AccessTokens(tokens: ["ci": token], now: .zero))
            calls = OpenCalls(time: clock)
            var containers = Router()
            containers.get("/exec/{exec}/json") { _ in try .json(["ExitCode": self.exitCode.withLock { $0 }]) }
            containers.post("/exec/{exec}/kill") { request in
                self.kills.withLock { $0.append(request.path) }
                return HTTPResponse(.noContent)
            }
            let commands = TokenCommands(
                calls: calls, tokens: { self.known.withLock { $0 } }, containers: containers, time: clock)
            let route = APIRoute(
                .post, "/exec/{exec}/start", rights: { _ in .write(.container, .byLabels, reach: .possible) },
                handler: { _ in HTTPResponse(.ok) })
            var api = Router()
            api.post(route.pattern) { try await commands.start($0, by: route) }
            var request = HTTPRequest(.post, "/exec/abc/start")
            request.headers[AccessToken.callerField] = "ci"
            #expect(try await api.respond(to: request).status == .ok)
            try await eventually { self.clock.sleeping == 1 }
        }

        func change(to tokens: AccessTokens?) {
            known.withLock { $0 = tokens }
            calls.review(tokens)
        }
    }

    @Test func commandIsKilledWhenItsTokenIsRemoved() async throws {
        let site = try await Site()
        site.clock.advance(by: TokenCommands.Limits.poll)
        try await eventually { site.clock.sleeping == 1 }
        #expect(site.kills.withLock { $0 } == [])
        site.change(to: AccessTokens(tokens: [:], now: .zero))
        try await eventually { site.kills.withLock { $0 } == ["/exec/abc/kill"] }
    }

    @Test func endedCommandIsForgotten() async throws {
        let site = try await Site()
        #expect(site.calls.count == 1)
        site.exitCode.withLock { $0 = 0 }
        site.clock.advance(by: TokenCommands.Limits.poll)
        try await eventually { site.calls.count == 0 }
    }
}
