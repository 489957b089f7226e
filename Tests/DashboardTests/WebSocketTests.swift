import HTTP
import Platform
import TestSupport
import Testing

@testable import Dashboard

@Suite(.timeLimit(.minutes(5))) struct WebSocketTests {
    /// Serves the site on a socket, and opens a WebSocket to it.
    private func withSocket(
        to target: String, of test: TestSite, _ body: (any ByteStream) async throws -> Void
    ) async throws {
        let folder = try TemporaryDirectory("site")
        let loop = try EventLoop(name: "site")
        defer { loop.stop() }
        let server = HTTPServer(loop: loop) { await test.site.respond(to: $0) }
        let client = HTTPClient(try server.listen(on: .unix(folder.file("s"))), loop: loop)
        let headers: HTTPHeaders = ["Host": "localhost", "Sec-WebSocket-Key": "a2V5", "Sec-WebSocket-Version": "13"]
        let upgrade = try await client.upgrade(HTTPRequest(.get, target, headers: headers), to: "websocket")
        let socket = try #require(upgrade.stream)
        try await body(socket)
        socket.close()
        await server.shutdown(within: .seconds(1))
    }

    /// A short binary message. That of a client is masked, here with zeros.
    private func frame(_ text: String, isMasked: Bool = false) -> [UInt8] {
        [0x82, UInt8(text.utf8.count) | (isMasked ? 0x80 : 0)] + (isMasked ? [0, 0, 0, 0] : []) + text.utf8
    }

    /// An API with one command, which repeats its input until that ends.
    private static let echo: HTTPHandler = { request in
        guard request.path == "/exec/e1/start" else { return try .json(["Running": true]) }
        return .hijack(request) { stream in
            while let bytes = try? await stream.read(upTo: 100), !bytes.isEmpty { try await stream.write(bytes) }
        }
    }

    @Test func streamCarriesTheBodyAndIsCancelledWhenTheBrowserLeaves() async throws {
        let cancelled = Signal()
        let test = TestSite { _ in
            HTTPResponse(
                body: .stream { writer in
                    try await writer.write("line")
                    for await _ in Signal().wakes {}
                    cancelled.wake()
                })
        }
        try await withSocket(to: "/stream/events?a=%20&session=\(try await test.logIn())&b", of: test) { socket in
            let message = try await socket.read(upTo: 100)
            #expect(message == frame("line"))
            socket.close()
            for await _ in cancelled.wakes { break }
        }
        #expect(test.forwarded.map(\.target) == ["/events?a=%20&b"])
    }

    @Test(arguments: [true, false]) func terminalCarriesBothDirectionsAndKillsItsCommandAtTheEnd(logsOut: Bool)
        async throws
    {
        let test = TestSite(api: Self.echo)
        let secret = try await test.logIn()
        try await withSocket(to: "/terminal/e1?session=\(secret)", of: test) { socket in
            try await socket.write(frame("ls", isMasked: true))
            #expect(try await socket.read(upTo: 100) == frame("ls"))
            if logsOut {
                try await eventually { test.clock.sleeping == 1 }
                _ = await test.send(.delete, "/session", as: secret)
                test.clock.advance(by: SessionRelay.sessionCheck)
            } else {
                socket.close()
            }
            try await eventually { test.forwarded.last?.path == "/exec/e1/kill" }
        }
    }

    @Test func commandIsNotStartedWithoutAWebSocket() async throws {
        let test = TestSite(api: Self.echo)
        #expect(await test.send(.get, "/terminal/e1?session=\(try await test.logIn())").status == .badRequest)
        #expect(test.forwarded.isEmpty)
    }
}
