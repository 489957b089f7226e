import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Daemon

@Suite(.timeLimit(.minutes(5))) struct TaskRequestLimitTests {
    @Test func renewalPassesWhileOtherRequestsOfItsTaskWaitOrAreRefused() async throws {
        let clock = HandClock()
        let limit = TaskRequestLimit(time: clock)
        let task = try TaskAccessTests.caller(stack: "shop", on: "node")
        let send = { @Sendable (path: String, bytes: Int) async throws -> Int in
            let request = HTTPRequest(.put, path, body: HTTPBody([UInt8](repeating: 0, count: bytes)))
            return try await limit.respond(to: request, of: task) { _ in HTTPResponse(.ok) }.status.code
        }
        // Each of these takes the rate of a second, so three pass at once and two wait.
        let (key, large) = ("/v1/kv/martlet/stacks/shop/a", 1 << 20)
        for _ in 0..<3 { #expect(try await send(key, large) == 200) }
        async let first = send(key, large)
        async let second = send(key, large)
        try await eventually { clock.sleeping == 2 }

        let refusal = await #expect(throws: HTTPError.self) { try await send(key, 0) }
        #expect(refusal?.status == .tooManyRequests && refusal?.headers["Retry-After"] == "1")
        #expect(try await send("/v1/session/renew/s", 0) == 200)

        clock.advance(by: .seconds(2))
        let statuses = try await [first, second]
        #expect(statuses == [200, 200])
    }
}
