import HTTP
import Platform
import TestSupport
import Testing

@testable import Dashboard

@Suite(.timeLimit(.minutes(5))) struct SessionTests {
    /// An API whose answers never end.
    private static let endless: HTTPHandler = { _ in
        HTTPResponse(body: .stream { _ in for await _ in Signal().wakes {} })
    }

    @Test func codeOpensOneSession() async throws {
        let test = TestSite()
        let code = test.links.makeCode()
        #expect(await test.redeem(code).status == .ok)
        #expect(await test.redeem(code).status == .unauthorized)
        #expect(await test.redeem("").status == .unauthorized)
    }

    @Test(arguments: [(59, HTTPStatus.ok), (60, .unauthorized)])
    func codeIsValidForAMinute(seconds: Int, status: HTTPStatus) async {
        let test = TestSite()
        let code = test.links.makeCode()
        test.clock.advance(by: .seconds(seconds))
        #expect(await test.redeem(code).status == status)
    }

    @Test func apiIsNotReachedWithoutASession() async throws {
        let test = TestSite()
        for secret in [nil, "", "wrong", test.links.makeCode()] {
            #expect(await test.send(.get, "/api/services", as: secret).status == .unauthorized)
        }
        #expect(await test.send(.get, "/stream/events?session=wrong").status == .unauthorized)
        #expect(await test.send(.get, "/terminal/e1").status == .unauthorized)
        // The query is only accepted for WebSockets.
        #expect(await test.send(.get, "/api/services?session=\(try await test.logIn())").status == .unauthorized)
        #expect(test.forwarded.isEmpty)
    }

    @Test func requestIsForwardedWithoutTheBrowsersCredentials() async throws {
        let test = TestSite()
        let headers: HTTPHeaders = [
            "Content-Type": "application/json", "Cookie": "a=b", "X-Martlet-Caller-Token": "t", "Upgrade": "tcp",
        ]
        let response = await test.send(
            .post, "/api/v1/kv/a%2Fb?x=%20", as: try await test.logIn(), headers: headers, body: "{}")
        #expect(try await response.text == "answer")
        #expect(response.headers["Cache-Control"] == "no-store")
        let request = try #require(test.forwarded.first)
        #expect(request.method == .post && request.target == "/v1/kv/a%2Fb?x=%20")
        #expect(request.headers.map(\.name) == ["Content-Type"])
        #expect(try await request.body.collect(upTo: 10) == Array("{}".utf8))
    }

    @Test func logoutEndsOnlyThatSessionAndItsStreams() async throws {
        let test = TestSite(api: Self.endless)
        let (secret, other) = (try await test.logIn(), try await test.logIn())
        let stream = await test.send(.get, "/api/events", as: secret)
        async let end = #expect(throws: HTTPError.self) { try await stream.text }
        try await eventually { test.clock.sleeping == 1 }
        #expect(await test.send(.delete, "/session", as: secret).status == .noContent)
        test.clock.advance(by: SessionRelay.sessionCheck)
        #expect(await end?.status == .unauthorized)
        #expect(await test.send(.get, "/api/events", as: secret).status == .unauthorized)
        #expect(await test.send(.get, "/api/events", as: other).status == .ok)
    }

    @Test func sessionAndItsStreamsEndAfterTwelveHoursOfTheWallClock() async throws {
        let test = TestSite(api: Self.endless)
        let secret = try await test.logIn()
        test.clock.setWall(by: .seconds(12 * 3600 - 1))
        let stream = await test.send(.get, "/api/events", as: secret)
        #expect(stream.status == .ok)
        async let end = #expect(throws: HTTPError.self) { try await stream.text }
        try await eventually { test.clock.sleeping == 1 }
        test.clock.advance(by: SessionRelay.sessionCheck)
        #expect(await end?.status == .unauthorized)
        #expect(await test.send(.get, "/api/events", as: secret).status == .unauthorized)
    }

    @Test(arguments: [(HTTPStatus.unauthorized, HTTPStatus.unauthorized), (.forbidden, .ok), (.badGateway, .ok)])
    func onlyAnUnknownCallerEndsTheSession(answer: HTTPStatus, later: HTTPStatus) async throws {
        let test = TestSite { HTTPResponse($0.path == "/first" ? answer : .ok) }
        let secret = try await test.logIn()
        #expect(await test.send(.get, "/api/first", as: secret).status == answer)
        #expect(await test.send(.get, "/api/second", as: secret).status == later)
    }

    @Test func refusedRegistryLoginKeepsTheSession() async throws {
        let test = TestSite { HTTPResponse($0.path == "/auth" ? .unauthorized : .ok) }
        let secret = try await test.logIn()
        #expect(await test.send(.post, "/api/auth", as: secret).status == .unauthorized)
        #expect(await test.send(.get, "/api/info", as: secret).status == .ok)
    }
}
