import Platform
import Synchronization
import TestSupport
import Testing

@testable import GRPC

/// Calls over a real socket.
@Suite(.timeLimit(.minutes(15))) struct GRPCTests {
    /// Serves one end of a socket, and calls from the other.
    private func with(_ server: GRPCServer, _ body: (GRPCClient) async throws -> Void) async throws {
        let loop = try EventLoop(name: "grpc-test")
        defer { loop.stop() }
        let (here, there) = try SocketStream.pair(loop: loop)
        let client = HTTP2Connection(here, as: .client)
        let serving = Task { await server.serve(HTTP2Connection(there, as: .server)) }
        let running = Task { await client.run() }
        do { try await body(GRPCClient(client)) } catch {
            Issue.record(error)
        }
        client.end()
        await running.value
        await serving.value
    }

    @Test func aCallHasOneMessageEachWay() async throws {
        var server = GRPCServer()
        server.answer("/a.B/Reverse") { message, _ in message.reversed() }
        try await with(server) { client async throws in
            #expect(try await client.call("/a.B/Reverse", [1, 2, 3]) == [3, 2, 1])
            #expect(try await client.call("/a.B/Reverse", []) == [])
            // More than a window.
            let large = [UInt8](repeating: 5, count: 5 << 20)
            #expect(try await client.call("/a.B/Reverse", large) == large)
        }
    }

    @Test func messagesGoBothWaysUntilBothEnd() async throws {
        var server = GRPCServer()
        server.on("/a.B/Echo") { call in
            #expect(call.metadata["key"] == "value")
            while let message = try await call.receive() { try await call.send(message + [0]) }
        }
        try await with(server) { client async throws in
            let call = try client.begin("/a.B/Echo", metadata: [HeaderField("key", "value")])
            for number in 1...20 as ClosedRange<UInt8> {
                try await call.send([number])
                #expect(try await call.receive() == [number, 0])
            }
            try await call.endSending()
            #expect(try await call.receive() == nil)
        }
    }

    @Test func errorsHaveCodeAndMessage() async throws {
        var server = GRPCServer()
        server.answer("/a.B/Fail") { _, _ in throw GRPCStatus(.notFound, "100 % fehlt: ä\n") }
        try await with(server) { client async throws in
            await #expect(throws: GRPCStatus(.notFound, "100 % fehlt: ä\n")) { try await client.call("/a.B/Fail", []) }
            await #expect(throws: GRPCStatus(.unimplemented, "/a.B/Other is not supported")) {
                try await client.call("/a.B/Other", [])
            }
        }
    }

    @Test func aCallThatIsTakenBackIsCancelledAtTheServer() async throws {
        let wasCancelled = Flag()
        var server = GRPCServer()
        server.on("/a.B/Wait") { call in
            try await call.send([1])
            try? await Task.sleep(for: .seconds(3_600))
            if Task.isCancelled { wasCancelled.set() }
        }
        try await with(server) { client async throws in
            do {
                let call = try client.begin("/a.B/Wait")
                #expect(try await call.receive() == [1])
            }
            try await eventually { wasCancelled.isSet }
        }
    }

    @Test func detailsAreReadAsTheyWereWritten() throws {
        let status = GRPCStatus(.unknown, "why", details: [.init(typeURL: "a/b", value: [1, 2])])
        #expect(try GRPCStatus(ProtobufReader(status.encoded)) == status)
        #expect(status.trailers["grpc-status-details-bin"] == "CAISA3doeRoJCgNhL2ISAgEC")
        #expect(GRPCStatus.read(status.trailers) == status)
    }
}

private final class Flag: Sendable {
    private let state = Mutex(false)

    var isSet: Bool { state.withLock { $0 } }
    func set() { state.withLock { $0 = true } }
}
