import Platform
import Synchronization
import TestSupport
import Testing

@testable import HTTP

@Suite(.timeLimit(.minutes(15))) struct HTTPClientTests {
    @Test func connectionsAreReusedAndBounded() async throws {
        // What the server has under way: it may learn late that the client closed a connection.
        let busy = Mutex((now: 0, most: 0))
        try await TestServer.run { request in
            busy.withLock { busy in
                busy.now += 1
                busy.most = max(busy.most, busy.now)
            }
            defer { busy.withLock { $0.now -= 1 } }
            try await Task.sleep(for: .milliseconds(5))
            return .text(request.path)
        } using: { test in
            var limits = HTTPClientLimits()
            limits.connections = 4
            limits.idleConnections = 2
            let client = test.client(test.tcp, limits: limits)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<40 {
                    group.addTask {
                        let response = try await client.send(HTTPRequest(.get, "/\(number)"))
                        #expect(try await response.body.text() == "/\(number)")
                    }
                }
                try await group.waitForAll()
            }
            #expect(busy.withLock { $0.most } <= 4)
            try await eventually { test.server.connectionCount <= 2 }
            client.close()
            let error = await #expect(throws: HTTPError.self) { try await client.send(HTTPRequest(.get, "/")) }
            #expect(error?.status == .serviceUnavailable)
        }
    }

    @Test func aDeadConnectionIsNoticedBeforeItIsUsed() async throws {
        var limits = HTTPLimits()
        limits.idleTimeout = .seconds(30)
        let clock = HandClock()
        try await TestServer.run(limits: limits, clock: clock) { _ in
            .text("x")
        } using: { test in
            let client = test.client()
            for _ in 0..<3 {
                let response = try await client.send(HTTPRequest(.post, "/", body: HTTPBody("once")))
                #expect(response.status == .ok)
                try await clock.advance(by: .seconds(30)) { test.server.connectionCount == 0 }
                try await test.settle()
            }
        }
    }

    /// Kept for longer, it would be closed by the server just as it is used: servers wait twice as long.
    @Test func idleConnectionIsClosedAtItsLimit() async throws {
        try await TestServer.run { _ in
            .text("x")
        } using: { test in
            let clock = HandClock()
            let loop = try EventLoop(name: "idle", time: clock)
            defer { loop.stop() }
            let limits = HTTPClientLimits()
            #expect(limits.idleTimeout * 2 <= limits.message.idleTimeout)
            let client = HTTPClient(test.unix, loop: loop, limits: limits)
            for pause in [Duration.seconds(1), limits.idleTimeout - .seconds(1)] {
                #expect(try await client.send(HTTPRequest(.get, "/")).body.text() == "x")
                clock.advance(by: pause)
                try await loop.settle()
            }
            #expect(test.server.connectionCount == 1)
            clock.advance(by: .seconds(1))
            try await eventually { test.server.connectionCount == 0 }
            client.close()
        }
    }

    /// Speaks to each connection whatever the test says. No limit of the client's is reached, unless the test moves its clock.
    private static func withRawServer(
        clock: HandClock = HandClock(),
        _ answer: @escaping @Sendable (SocketStream, Int) async throws -> Void,
        using body: @Sendable (HTTPClient) async throws -> Void
    ) async throws {
        let loop = try EventLoop(name: "raw", time: clock)
        defer { loop.stop() }
        let count = Mutex(0)
        let listener = try SocketListener(on: try #require(SocketAddress.parse("127.0.0.1:0")), loop: loop) { stream in
            let number = count.withLock { count in
                count += 1
                return count
            }
            Task(executorPreference: loop) {
                try? await answer(stream, number)
                stream.close()
            }
        }
        defer { listener.close() }
        var limits = HTTPClientLimits()
        limits.responseTimeout = .seconds(5)
        try await body(HTTPClient(listener.address, loop: loop, limits: limits))
    }

    @Test func aRequestThatChangesNothingIsTriedAgainOnAFreshConnection() async throws {
        try await Self.withRawServer { stream, number in
            _ = try await stream.text(until: "\r\n\r\n")
            try await stream.write(Array("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n\(number)".utf8))
            // The kept connection takes one more request and dies over it.
            _ = try await stream.text(until: "\r\n\r\n")
        } using: { client in
            let answer1 = try await client.send(HTTPRequest(.get, "/")).body.text()
            #expect(answer1 == "1")
            let answer2 = try await client.send(HTTPRequest(.get, "/")).body.text()
            #expect(answer2 == "2")
            let error = await #expect(throws: HTTPError.self) { try await client.send(HTTPRequest(.post, "/")) }
            #expect(error?.status == .badGateway)
        }
    }

    /// scenarios.md, Raft and storage, 14. The connection ended over it: it may have been done. A session would be made twice, and what
    /// was put would be in its own way.
    @Test(arguments: [HTTPMethod.put, .delete, .post]) func aChangeIsSentOnce(method: HTTPMethod) async throws {
        let changes = Mutex(0)
        try await Self.withRawServer { stream, _ in
            while true {
                let head = try await stream.text(until: "\r\n\r\n")
                guard head.hasPrefix("GET") else {
                    if !head.isEmpty { changes.withLock { $0 += 1 } }
                    return
                }
                try await stream.write(Array("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n".utf8))
            }
        } using: { client in
            _ = try await client.send(HTTPRequest(.get, "/")).body.text()
            let error = await #expect(throws: HTTPError.self) { try await client.send(HTTPRequest(method, "/")) }
            #expect(error?.status == .badGateway)
        }
        #expect(changes.withLock { $0 } == 1)
    }

    @Test func aSilentServerTimesOut() async throws {
        let clock = HandClock()
        try await Self.withRawServer(clock: clock) { stream, _ in
            _ = try await stream.text()
        } using: { client in
            let isOver = Mutex(false)
            async let error = #expect(throws: HTTPError.self) {
                defer { isOver.withLock { $0 = true } }
                _ = try await client.send(HTTPRequest(.get, "/"))
            }
            try await clock.advance(by: .seconds(1)) { isOver.withLock { $0 } }
            #expect(await error?.status == .gatewayTimeout)
        }
    }

    @Test(arguments: [
        "garbage\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nabc", "HTTP/1.1 200 OK\r\nContent-Le",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", "HTTP/1.1 101 UPGRADED\r\n\r\n", "",
    ])
    func aBrokenServerIs502(_ answer: String) async throws {
        try await Self.withRawServer { stream, _ in
            _ = try await stream.text(until: "\r\n\r\n")
            try await stream.write(Array(answer.utf8))
        } using: { client in
            let error = await #expect(throws: HTTPError.self) {
                _ = try await client.send(HTTPRequest(.post, "/")).body.collect(upTo: 100)
            }
            #expect(error?.status == .badGateway)
        }
    }

    /// Each such answer cost a connection for ever.
    @Test func aConnectionWithABrokenBodyIsClosed() async throws {
        let isClosed = Atomic(false)
        try await Self.withRawServer { stream, _ in
            _ = try await stream.text(until: "\r\n\r\n")
            try await stream.write(Array("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n".utf8))
            _ = try? await stream.text()
            isClosed.store(true, ordering: .relaxed)
        } using: { client in
            await #expect(throws: HTTPError.self) { _ = try await client.send(HTTPRequest(.get, "/")).body.text() }
            try await eventually { isClosed.load(ordering: .relaxed) }
        }
    }

    @Test func aServerThatIsNotThereIs502() async throws {
        let loop = try EventLoop(name: "nobody")
        defer { loop.stop() }
        let client = HTTPClient(.unix("/nonexistent/socket"), loop: loop)
        let error = await #expect(throws: HTTPError.self) { try await client.send(HTTPRequest(.get, "/")) }
        #expect(error?.status == .badGateway && error?.message == "cannot connect to unix:///nonexistent/socket")
    }

    @Test func cancellingClosesTheConnection() async throws {
        let (started, start) = AsyncStream.makeStream(of: Void.self)
        let wasCancelled = Atomic(false)
        let clock = HandClock()
        try await TestServer.run(clock: clock) { _ in
            start.yield()
            await untilCancelled()
            wasCancelled.store(true, ordering: .relaxed)
            return .text("late")
        } using: { test in
            let client = test.client()
            let waiting = Task { try await client.send(HTTPRequest(.get, "/")) }
            for await _ in started { break }
            waiting.cancel()
            await #expect(throws: CancellationError.self) { try await waiting.value }
            try await clock.advance(by: .milliseconds(100)) { wasCancelled.load(ordering: .relaxed) }
        }
    }

    @Test func anEarlyAnswerEndsALongRequest() async throws {
        try await TestServer.run { _ in
            throw HTTPError(.contentTooLarge, "no more")
        } using: { test in
            let endless = HTTPBody.stream { writer in
                while true { try await writer.write([UInt8](repeating: 1, count: 65536)) }
            }
            let response = try await test.client().send(HTTPRequest(.put, "/", body: endless))
            #expect(response.status == .contentTooLarge)
            #expect(try await response.body.text().contains("no more"))
        }
    }

    @Test func aBodyThatThrowsFailsTheRequest() async throws {
        struct Broken: Error {}
        try await TestServer.run {
            .text(try await $0.body.text())
        } using: { test in
            let body = HTTPBody.stream { writer in
                try await writer.write("a")
                throw Broken()
            }
            await #expect(throws: Broken.self) { try await test.client().send(HTTPRequest(.put, "/", body: body)) }
        }
    }

    @Test func aHundredMegabytesGoBothWaysInBoundedMemory() async throws {
        let total = 100 << 20
        try await TestServer.run { request in
            HTTPResponse(body: .stream { try await request.body.copy(to: $0) })
        } using: { test in
            // Other tests use memory as well: what counts is how much is on its way.
            let received = Atomic(0)
            let most = Atomic(0)
            let piece = (0..<65536).map { UInt8(truncatingIfNeeded: $0) }
            let body = HTTPBody.stream(length: total) { writer in
                for sent in 1...(total / piece.count) {
                    try await writer.write(piece)
                    most.max(sent * piece.count - received.load(ordering: .relaxed), ordering: .relaxed)
                }
            }
            // A unix socket holds little, however fast it is read.
            let response = try await test.client().send(HTTPRequest(.put, "/", body: body))
            var isRight = true
            for try await bytes in response.body {
                if bytes.first != UInt8(truncatingIfNeeded: received.load(ordering: .relaxed)) { isRight = false }
                received.add(bytes.count, ordering: .relaxed)
            }
            #expect(received.load(ordering: .relaxed) == total && isRight)
            let ahead = most.load(ordering: .relaxed)
            #expect(ahead < 16 << 20, "\(ahead >> 20) MiB were on their way")
        }
    }
}
