import Platform
import Synchronization
import TestSupport
import Testing

@testable import HTTP

@Suite(.timeLimit(.minutes(15))) struct HTTPServerLimitsTests {
    @Test func aSlowHeaderGets408() async throws {
        let clock = HandClock()
        try await TestServer.run(clock: clock) { _ in
            .text("x")
        } using: { test in
            let stream = try await test.connect()
            // A byte now and then does not help: ten seconds after the first one it is over.
            for byte in "GET / HTTP".utf8 {
                try await stream.write([byte])
                try await test.settle()
                clock.advance(by: .seconds(1))
                try await test.settle()
            }
            let text = try await stream.text()
            #expect(text.hasPrefix("HTTP/1.1 408 ") && text.contains("{\"message\":"))
        }
    }

    @Test func aSlowBodyGets408() async throws {
        let clock = HandClock()
        try await TestServer.run(clock: clock) {
            .text(try await $0.body.text())
        } using: { test in
            let stream = try await test.connect()
            try await stream.write(Array("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nabc".utf8))
            try await test.settle()
            clock.advance(by: HTTPLimits().bodyTimeout)
            #expect(try await stream.text().hasPrefix("HTTP/1.1 408 "))
        }
    }

    /// A client that is refused early goes on sending: cut off, it would see a broken pipe instead of the answer.
    @Test(arguments: [Duration.zero, .milliseconds(100)])
    func aRefusedBodyMaySendItselfBeforeTheAnswerIsRead(pause: Duration) async throws {
        let size = 24 << 20
        let clock = HandClock()
        try await TestServer.run(clock: clock) { _ in
            throw HTTPError(.contentTooLarge, "too much")
        } using: { test in
            let stream = try await test.connect(test.tcp)
            try await stream.write(Array("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: \(size)\r\n\r\n".utf8))
            let piece = [UInt8](repeating: 97, count: 1 << 20)
            // With pauses it takes more than two seconds in all.
            for _ in 0..<(size >> 20) {
                try await stream.write(piece)
                clock.advance(by: pause)
            }
            let text = try await stream.text()
            #expect(text.hasPrefix("HTTP/1.1 413 ") && text.contains("too much"))
        }
    }

    /// Who sends on and on, slowly, keeps no connection: its answer was written, and then it is cut off.
    @Test func aRefusedClientThatDawdlesIsCutOff() async throws {
        var limits = HTTPLimits()
        limits.lingerTimeout = .seconds(3)
        let clock = HandClock()
        try await TestServer.run(limits: limits, clock: clock) { _ in
            throw HTTPError(.contentTooLarge, "too much")
        } using: { test in
            let stream = try await test.connect(test.tcp)
            try await stream.write(Array("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 100000000\r\n\r\n".utf8))
            // More than is read away to keep the connection.
            try await stream.write([UInt8](repeating: 97, count: 1 << 20))
            var bytes = 0
            try await clock.advance(by: .seconds(1)) {
                bytes += 1
                return (try? await stream.write([97])) == nil
            }
            #expect(bytes > 3, "it had its time")
        }
    }

    @Test func idleConnectionsAreClosed() async throws {
        var limits = HTTPLimits()
        limits.idleTimeout = .seconds(30)
        let clock = HandClock()
        try await TestServer.run(limits: limits, clock: clock) { _ in
            .text("x")
        } using: { test in
            let (silent, once) = (try await test.connect(), try await test.connect())
            try await once.write(Array("GET / HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
            #expect(try await once.text(until: "x").hasPrefix("HTTP/1.1 200"))
            try await eventually { test.server.connectionCount == 2 }
            clock.advance(by: .seconds(29))
            #expect(test.server.connectionCount == 2)
            try await clock.advance(by: .seconds(1)) { test.server.connectionCount == 0 }
            #expect(try await silent.text() == "")
            #expect(try await once.text() == "")
        }
    }

    /// Whoever follows a log may pause for an hour: `docker logs -f web | less`. What has a known length is to be taken.
    @Test(arguments: [true, false]) func streamReaderMayPause(isFollowed: Bool) async throws {
        let clock = HandClock()
        let size = 8 << 20
        let written = Atomic(0)
        try await TestServer.run(clock: clock) { _ in
            HTTPResponse(
                body: .stream(length: isFollowed ? nil : size) { writer in
                    for _ in 0..<(size / 65_536) {
                        try await writer.write([UInt8](repeating: 0x78, count: 65_536))
                        written.add(1, ordering: .relaxed)
                    }
                })
        } using: { test in
            let stream = try await test.connect()
            try await stream.write(Array("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".utf8))
            // The server writes without a rest until the socket is full.
            try await eventually { written.load(ordering: .relaxed) > 0 }
            try await test.settle()
            if isFollowed {
                for _ in 0..<60 {
                    clock.advance(by: .seconds(60))
                    try await test.settle()
                }
            } else {
                try await clock.advance(by: .seconds(60)) { test.server.connectionCount == 0 }
            }
            var count = 0
            while case let bytes = try await stream.read(upTo: 1 << 20), !bytes.isEmpty {
                count += bytes.count { $0 == 0x78 }
            }
            #expect((count >= size) == isFollowed, "\(count) bytes")
        }
    }

    @Test func aClientThatDoesNotReadIsClosed() async throws {
        let clock = HandClock()
        let written = Atomic(0)
        let hasEnded = Atomic(false)
        try await TestServer.run(clock: clock) { _ in
            HTTPResponse(
                body: .stream { writer in
                    defer { hasEnded.store(true, ordering: .releasing) }
                    while true {
                        try await writer.write([UInt8](repeating: 0, count: 65536))
                        written.add(65536, ordering: .relaxed)
                    }
                })
        } using: { test in
            let stream = try await test.connect(test.tcp)
            try await stream.write(Array("GET / HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
            try await eventually { written.load(ordering: .relaxed) > 0 }
            try await test.settle()
            try await clock.advance(by: .seconds(3_600)) { hasEnded.load(ordering: .acquiring) }
            // Back-pressure: what the sockets hold, not more.
            let bytes = written.load(ordering: .relaxed)
            #expect(bytes < 32 << 20, "\(bytes) bytes went out to nobody")
            stream.close()
        }
    }

    @Test func tooManyConnectionsAreRefused() async throws {
        var limits = HTTPLimits()
        limits.connections = 3
        try await TestServer.run(limits: limits) { _ in
            .text("x")
        } using: { test in
            var streams: [SocketStream] = []
            for _ in 0..<3 {
                let stream = try await test.connect()
                try await stream.write(Array("GET / HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
                _ = try await stream.text(until: "x")
                streams.append(stream)
            }
            let text = try await test.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
            #expect(text.hasPrefix("HTTP/1.1 503 ") && text.contains("too many connections"))
            streams.removeFirst().close()
            try await eventually { test.server.connectionCount == 2 }
            let again = try await test.exchange("GET / HTTP/1.0\r\n\r\n")
            #expect(again.hasPrefix("HTTP/1.1 200"))
            for stream in streams { stream.close() }
        }
    }

    @Test func aConnectionCarriesSoManyRequestsAndNoMore() async throws {
        var limits = HTTPLimits()
        limits.requestsPerConnection = 2
        try await TestServer.run(limits: limits) { _ in
            .text("x")
        } using: { test in
            let request = "GET / HTTP/1.1\r\nHost: a\r\n\r\n"
            let text = try await test.exchange(request + request + request)
            #expect(text.split(separator: "HTTP/1.1 200").count == 2 && text.contains("Connection: close"))
        }
    }

    /// Damaged requests over real sockets, many at once, with limits that are reached at any moment: the server answers or closes, and
    /// goes on serving.
    @Test func garbageOverSocketsLeavesTheServerWell() async throws {
        let clock = HandClock()
        try await TestServer.run(clock: clock) { request in
            _ = try await request.body.collect(upTo: 10_000)
            return request.upgradeProtocol == nil
                ? .text("ok") : .hijack(request) { try await $0.write([1, 2, 3]) }
        } using: { test in
            try await withThrowingTaskGroup(of: Void.self) { group in
                for seed in 0..<8 {
                    group.addTask {
                        var mutator = Mutator(
                            RequestParserTests.corpus, spice: RequestParserTests.spice, seed: UInt64(seed))
                        for _ in 0..<60 {
                            let stream = try await test.connect()
                            try? await stream.write(mutator.next())
                            clock.advance(by: .seconds(2))
                            try? await stream.shutdownWrite()
                            _ = try? await stream.text()
                            stream.close()
                        }
                    }
                }
                try await group.waitForAll()
            }
            #expect(try await test.exchange("GET / HTTP/1.0\r\n\r\n").hasSuffix("ok"))
        }
    }
}
