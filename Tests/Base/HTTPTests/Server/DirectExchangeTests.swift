import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(15))) struct DirectExchangeTests {
    private final class Handler: DirectHandler {
        private let pending = Mutex<[DirectAnswer.Reply]>([])

        func serves(target: String) -> Bool { target != "/other" }

        func respondDirectly(to request: HTTPRequest, body: [UInt8], reply: @escaping DirectAnswer.Reply)
            -> DirectAnswer
        {
            switch request.path {
            case "/declined": return .declined
            case "/large": return .response(HTTPResponse(body: HTTPBody([UInt8](repeating: 7, count: 2 << 20))))
            case "/later":
                pending.withLock { $0.append(reply) }
                return .pending
            default: return .response(.text("|direct \(String(decoding: body, as: UTF8.self))|"))
            }
        }

        var isPending: Bool { pending.withLock { !$0.isEmpty } }

        func reply() { for reply in pending.withLock({ $0 }) { reply { .text("|later|") } } }
    }

    private let direct = Handler()
    private let clock = HandClock()

    private func run(limits: HTTPLimits = HTTPLimits(), _ body: @Sendable (TestServer) async throws -> Void)
        async throws
    {
        try await TestServer.run(
            limits: limits, clock: clock, direct: direct, handler: { .text("|task \(try await $0.body.text())|") },
            using: body)
    }

    private func put(_ path: String, _ body: String) -> String {
        "PUT \(path) HTTP/1.1\r\nHost: h\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
    }

    private func bodies(_ text: String) -> [Substring] { text.split(byte: "|").filter { !$0.hasPrefix("HTTP/") } }

    /// While a reply is slow, the server reads ahead to notice a client that leaves.
    @Test(arguments: [false, true]) func pipelinedRequestsAreAnsweredInOrder(isSlow: Bool) async throws {
        try await run { server in
            let stream = try await server.connect()
            try await stream.write(Array((put("/", "a") + put("/later", "b")).utf8))
            try await eventually { direct.isPending }
            if isSlow { clock.advance(by: .seconds(1)) }
            try await server.settle()
            try await stream.write(
                Array([put("/declined", "c"), put("/", ""), put("/other", "d"), put("/", "e")].joined().utf8))
            try await server.settle()
            direct.reply()
            let text = try await stream.text(until: "direct e|")
            #expect(bodies(text) == ["direct a", "later", "task c", "direct ", "task d", "direct e"])
        }
    }

    @Test func aBodyThatHasNotArrivedIsLeftToTheTask() async throws {
        try await run { server in
            let body = String(repeating: "x", count: HTTPLimits().headReadBytes)
            let text = try await server.exchange(put("/", body), until: "x|")
            #expect(text.hasSuffix("|task \(body)|"))
        }
    }

    @Test func anAnswerLargerThanTheSocketArrivesWhole() async throws {
        try await run { server in
            let client = server.client()
            for _ in 0..<2 {
                let body = try await client.send(HTTPRequest(.get, "/large")).body.collect(upTo: 4 << 20)
                #expect(body.count == 2 << 20)
            }
        }
    }

    @Test func limitsAndMalformedRequestsEndTheConnection() async throws {
        var limits = HTTPLimits()
        limits.requestsPerConnection = 2
        try await run(limits: limits) { server in
            let limited = try await server.exchange(put("/other", "a") + put("/", "b") + put("/", "c"))
            #expect(bodies(limited) == ["task a", "direct b"])
            #expect(limited.contains("Connection: close"))
            let malformed = try await server.exchange(put("/", "a") + "?")
            #expect(malformed.contains("|direct a|HTTP/1.1 400"))
            let idle = try await server.connect()
            try await idle.write(Array(put("/", "a").utf8))
            _ = try await idle.text(until: "a|")
            try await clock.advance(by: .seconds(60)) { server.server.connectionCount == 0 }
            idle.close()
        }
    }
}
