import HTTP
import Platform
import TestSupport
import Testing

@testable import Dashboard

@Suite(.timeLimit(.minutes(5))) struct BrowserPolicyTests {
    @Test(arguments: ["127.0.0.1:9470", "localhost:8000", "LOCALHOST", "[::1]:9470", "[::1]"])
    func loopbackNamesAreServed(host: String) async {
        let headers: HTTPHeaders = ["Host": host, "Origin": "http://\(host)"]
        #expect(await TestSite().send(.get, "/session", headers: headers).status == .ok)
    }

    @Test(arguments: ["", "other.test:9470", "localhost.other.test", "127.0.0.1:9470@other.test", "localhost:"])
    func otherHostsAreRefusedOnLoopback(host: String) async {
        #expect(await TestSite().send(.get, "/session", headers: ["Host": host]).status == .forbidden)
    }

    @Test(arguments: ["null", "http://other.test", "http://127.0.0.1:9471", "http://localhost:9470"])
    func foreignOriginsAreRefusedDespiteASession(origin: String) async throws {
        let test = TestSite()
        let secret = try await test.logIn()
        for target in ["/api/services", "/stream/events?session=\(secret)", "/terminal/e1?session=\(secret)"] {
            #expect(await test.send(.get, target, as: secret, headers: ["Origin": origin]).status == .forbidden)
        }
        #expect(test.forwarded.isEmpty)
    }

    @Test func siteWithTokensIsServedUnderAnyName() throws {
        let headers: HTTPHeaders = ["Host": "cluster.test:2376", "Origin": "https://cluster.test:2376"]
        #expect(throws: Never.self) {
            try BrowserPolicy.check(HTTPRequest(.get, "/session", headers: headers), isLoopbackOnly: false)
        }
    }

    @Test(arguments: ["/", "/missing", "/api/services"]) func everyAnswerForbidsForeignContent(path: String) async {
        let headers = await TestSite().send(.get, path).headers
        #expect(headers["Content-Security-Policy"]?.hasPrefix("default-src 'none'; script-src 'self';") == true)
        #expect(headers["X-Content-Type-Options"] == "nosniff")
    }

    @Test func damagedRequestsNeverReachTheAPI() async throws {
        let test = TestSite()
        let secret = try await test.logIn()
        let corpus = [
            "/api/services?a=b\n127.0.0.1:9470\nBearer abc\n", "/terminal/e1?session=abc\nlocalhost\n\n",
            "/session\n[::1]:1\n\n{\"Code\":\"abc\"}", "/stream/events?session=&x\nlocalhost:1\nBearer \n",
        ]
        var mutator = Mutator(
            corpus.map { Array($0.utf8) }, spice: ["/", "..", "%", "?", ":", "\u{301}", "\0"].map { Array($0.utf8) },
            seed: 33)
        for round in 0..<5_000 {
            let text = String(decoding: mutator.next(), as: UTF8.self)
            let parts = text.split(byte: "\n", omittingEmptySubsequences: false).map(String.init) + ["", "", ""]
            let response = await test.send(
                round % 2 == 0 ? .get : .post, parts[0], headers: ["Host": parts[1], "Authorization": parts[2]],
                body: parts[3])
            // 501 is the answer to an unknown member of a body.
            #expect(response.status.code < 500 || response.status == .notImplemented, "\(text)")
        }
        #expect(test.forwarded.isEmpty)
        // The same call does reach it with the right secret.
        _ = await test.send(
            .get, "/api/services?a=b", headers: ["Host": "127.0.0.1:9470", "Authorization": "Bearer \(secret)"])
        #expect(test.forwarded.count == 1)
    }
}
