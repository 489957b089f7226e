import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Curl
@testable import Proxy

/// Answers that Pebble, which the story `acme` uses, does not give.
@Suite(.timeLimit(.minutes(10))) struct CertificateOrderTests {
    private struct Answer {
        var status = 200
        var retryAfter: String?
        var body: String
    }

    private static let directory =
        #"{"newNonce":"https://ca.test/nonce","newAccount":"https://ca.test/account","newOrder":"https://ca.test/new"}"#
    private static let order =
        #"{"status":"pending","authorizations":["https://ca.test/authorization"],"finalize":"https://ca.test/finalize"}"#

    private static func authorization(_ status: String, token: String = "0123456789abcdef") -> Answer {
        let challenge = #""type":"http-01","url":"https://ca.test/challenge","error":{"detail":"no answer"}"#
        return Answer(
            body: #"{"status":"\#(status)","challenges":[{\#(challenge),"status":"\#(status)","token":"\#(token)"}]}"#)
    }

    /// Orders a certificate from an authority that gives these answers in turn, and then repeats the last.
    ///
    /// - Returns: the failure, and the paths of the requests with `stored` or `published` where the order was recorded.
    private func fail(with answers: [Answer]) async throws -> (error: ACMEError?, steps: [String]) {
        let loop = try EventLoop(name: "acme")
        defer { loop.stop() }
        let state = Mutex((answers: answers, steps: [String]()))
        var environment = ACMEEnvironment(proxy: "", withoutProxy: "", loop: loop)
        environment.send = { request, _ in
            let path = String(request.address.text.split(separator: "/").last ?? "")
            let answer = state.withLock { state in
                guard request.method == .post, path != "account" else { return Answer(body: Self.directory) }
                state.steps.append(path)
                return state.answers.count > 1 ? state.answers.removeFirst() : state.answers[0]
            }
            let headers =
                [("replay-nonce", "n"), ("location", "/order")]
                + (answer.retryAfter.map { [("retry-after", $0)] } ?? [])
            return TransferResponse(
                address: request.address, status: answer.status, headers: headers, body: Array(answer.body.utf8))
        }
        var settings = ProxySettings()
        settings.directory = "https://ca.test/directory"
        var client = try await ACMEClient(settings, account: nil, environment, time: HandClock())
        _ = try await client.createAccount()
        var order = CertificateOrder(for: try #require(RouteHost("shop.example.com")), by: client) { order in
            state.withLock { $0.steps.append(order.answer == nil ? "stored" : "published") }
        }
        let error = await #expect(throws: ACMEError.self) { try await order.run(resuming: nil) }
        return (error, state.withLock { $0.steps })
    }

    @Test func validationIsRequestedAfterProxiesHaveTheAnswer() async throws {
        let (error, steps) = try await fail(with: [
            Answer(body: Self.order), Self.authorization("pending"), Answer(body: "{}"), Self.authorization("invalid"),
        ])
        #expect(steps == ["new", "stored", "authorization", "published", "challenge", "authorization"])
        #expect(error?.kind == .validation && error?.description == "no answer")
    }

    @Test func checkThatStaysPendingShowsItsError() async throws {
        let (error, _) = try await fail(with: [Answer(body: Self.order), Self.authorization("pending")])
        #expect(error?.kind == .temporary && error?.description == "the check has not passed yet: no answer")
    }

    /// The example of RFC 9773, 4.1.
    @Test func identifierOfACertificateHasItsSerialNumberAsDER() throws {
        let key = try #require(Base64URL.bytes("aYhba4dGQEHhs3uEe6CuLN4ByNQ"))
        #expect(
            RenewalAdvice.identifier(authorityKey: key, serial: [0x87, 0x65, 0x43, 0x21])
                == "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE")
    }

    @Test func adviceOnRenewalIsReadOrRefused() async throws {
        let address = try #require(WebAddress("https://ca.test/"))
        let text = #"{"suggestedWindow":{"start":"2025-01-02T04:00:00Z","end":"2025-01-03T04:00:00Z"}}"#
        let response = TransferResponse(
            address: address, status: 200, headers: [("retry-after", "1")], body: Array(text.utf8))
        let advice = try RenewalAdvice(response, now: .zero)
        #expect(advice.window.upperBound - advice.window.lowerBound == .seconds(86_400) && advice.pause == .seconds(60))
        try await Mutator([Array(text.utf8)], spice: [Array("9999".utf8), Array("null".utf8)], seed: 31).feed {
            bytes, _ in
            do {
                _ = try RenewalAdvice(TransferResponse(address: address, status: 200, body: bytes), now: .zero)
                return true
            } catch {
                #expect(error is ACMEError)
                return false
            }
        }
    }

    @Test(arguments: [("b.example.", "b.example."), ("x\nupdate delete example.", "_acme-challenge.shop.example.com.")])
    func recordOfAChallengeIsSetAtTheTargetOfItsAlias(alias: String, name: String) async throws {
        let loop = try EventLoop(name: "acme")
        defer { loop.stop() }
        let scripts = Mutex<[String]>([])
        var environment = ACMEEnvironment(proxy: "", withoutProxy: "", loop: loop)
        environment.aliasTarget = { ["_acme-challenge.shop.example.com.": alias][$0] }
        environment.run = { _, _, input in scripts.withLock { $0.append(input) } }
        var settings = ProxySettings()
        settings.dnsDelay = 0
        let host = try #require(RouteHost("*.shop.example.com"))
        try await ChallengeRecord(for: host, answer: "a", settings, environment).whileSet(time: SystemTime()) {}
        #expect(scripts.withLock { $0.map { $0.contains(" \(name) ") } } == [true, true])
    }

    /// The clock shows 22:13:20 of that day.
    @Test(arguments: [("7200", 7200), ("Tue, 14 Nov 2023 23:13:20 GMT", 3600), ("-5", 0), ("99999999999", 7 * 86_400)])
    func rateLimitKeepsItsRetryAfter(header: String, seconds: Int) async throws {
        let problem = #"{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many"}"#
        let (error, steps) = try await fail(with: [Answer(status: 429, retryAfter: header, body: problem)])
        #expect(steps == ["new"] && error?.kind == .refused && error?.retryAfter == .seconds(seconds))
    }

    @Test func rejectedNonceIsRepeatedTenTimes() async throws {
        let (error, steps) = try await fail(with: [Answer(status: 400, body: #"{"type":"urn:acme:badNonce"}"#)])
        #expect(steps.count == 10 && error?.kind == .temporary)
    }

    @Test func tokenWithSyntaxOfHAProxyIsNotPublished() async throws {
        let (error, steps) = try await fail(with: [
            Answer(body: Self.order), Self.authorization("pending", token: "0123456789abcdef; shutdown"),
        ])
        #expect(!steps.contains("published") && error?.kind == .refused)
    }

    @Test func damagedAnswersAreReadOrRefused() async throws {
        let address = try #require(WebAddress("https://ca.test/"))
        let corpus = [Self.directory, Self.order, Self.authorization("valid").body]
        let spice = ["\"", "{", "[", "null", "\\u0000", "\u{1B}"]
        let readTypes = Mutex<Set<String>>([])
        try await Mutator(corpus.map { Array($0.utf8) }, spice: spice.map { Array($0.utf8) }, seed: 30).feed {
            bytes, _ in
            let response = TransferResponse(address: address, status: 200, body: bytes)
            var isRead = false
            for type in [ACME.Directory.self, ACME.Order.self, ACME.Authorization.self] as [any Decodable.Type] {
                let mistake = Self.mistake(type, in: response)
                #expect(mistake?.description.utf8.contains(0x1B) != true)
                guard mistake == nil else { continue }
                let name = "\(type)"
                readTypes.withLock { _ = $0.insert(name) }
                isRead = true
            }
            return isRead
        }
        #expect(readTypes.withLock { $0.count } == 3)
    }

    private static func mistake<Object: Decodable>(_ type: Object.Type, in response: TransferResponse) -> ACMEError? {
        do { _ = try ACMEClient.decode(response) as Object } catch { return try? #require(error as? ACMEError) }
        return nil
    }
}
