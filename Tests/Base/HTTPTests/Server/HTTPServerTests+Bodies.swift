import Platform
import Synchronization
import TestSupport
import Testing

@testable import HTTP

/// Bodies of requests and answers, and streams in their place.
extension HTTPServerTests {
    @Test func bodiesGoBothWaysInEveryFraming() async throws {
        let connections = Mutex<Set<SocketAddress?>>([])
        try await TestServer.run { request in
            _ = connections.withLock { $0.insert(request.peer.address) }
            if request.query.contains("stream") {
                return HTTPResponse(body: .stream { try await request.body.copy(to: $0) })
            }
            return HTTPResponse(body: HTTPBody(try await request.body.collect(upTo: 1 << 20)))
        } using: { test in
            // One at a time: the next request waits until the last one has let go of the connection.
            var limits = HTTPClientLimits()
            limits.connections = 1
            let client = test.client(test.tcp, limits: limits)
            let content = (0..<300_000).map { UInt8(truncatingIfNeeded: $0 &* 7) }
            for target in ["/", "/?stream"] {
                for body in [
                    HTTPBody(content), .stream(length: content.count) { try await $0.write(content) },
                    .stream {
                        for start in stride(from: 0, to: 300_000, by: 3000) {
                            try await $0.write(Array(content[start..<start + 3000]))
                        }
                    },
                ] {
                    let response = try await client.send(HTTPRequest(.post, target, body: body))
                    #expect(response.body.length == (target == "/" ? content.count : nil))
                    #expect(try await response.body.collect(upTo: 1 << 20) == content)
                }
                // An answer that begins while much of a known length is still to come says that the connection ends.
                if target == "/" { #expect(connections.withLock { $0.count } == 1) }
            }
            try await eventually { test.server.connectionCount == 1 }
        }
    }

    @Test func expectContinueIsAnsweredWhenTheBodyIsWanted() async throws {
        try await TestServer.run { request in
            if request.path == "/no" { throw HTTPError(.forbidden, "no") }
            return .text("got " + (try await request.body.text()) + "\n")
        } using: { test in
            let head = " HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\n"
            let stream = try await test.connect()
            try await stream.write(Array(("PUT /yes" + head).utf8))
            #expect(try await stream.text(until: "\r\n\r\n") == "HTTP/1.1 100 Continue\r\n\r\n")
            try await stream.write(Array("abc".utf8))
            #expect(try await stream.text(until: "got abc\n").hasPrefix("HTTP/1.1 200"))
            try await stream.write(Array(("PUT /no" + head).utf8))
            let refusal = try await stream.text()
            #expect(refusal.hasPrefix("HTTP/1.1 403") && refusal.contains("Connection: close"))
        }
    }

    @Test func headsOfStreamsGoOutAtOnce() async throws {
        let (gate, open) = AsyncStream.makeStream(of: Void.self)
        try await TestServer.run { _ in
            HTTPResponse(
                body: .stream { writer in
                    for await _ in gate { try await writer.write("line\n") }
                })
        } using: { test in
            let response = try await test.client().send(HTTPRequest(.get, "/logs"))
            #expect(response.status == .ok)
            var pieces = response.body.makeAsyncIterator()
            for _ in 0..<3 {
                open.yield()
                #expect(try await pieces.next() == Array("line\n".utf8))
            }
            open.finish()
            #expect(try await pieces.next() == nil)
        }
    }

    @Test func aStreamThatFailsIsCutShort() async throws {
        try await TestServer.run { request in
            let length = request.path == "/short" ? 10 : nil
            return HTTPResponse(
                body: .stream(length: length) { writer in
                    try await writer.write("part")
                    if length == nil { throw HTTPError(.internalServerError, "lost") }
                })
        } using: { test in
            for path in ["/short", "/failing"] {
                let response = try await test.client().send(HTTPRequest(.get, path))
                await #expect(throws: HTTPError.self) { try await response.body.collect(upTo: 100) }
            }
        }
    }

    /// An answer may begin while the request's body still comes. Who reads that body notices if the client leaves: nobody else looks.
    @Test func aBodyMayComeWhileTheAnswerGoesOut() async throws {
        let clock = HandClock()
        let (released, release) = AsyncStream.makeStream(of: Void.self)
        try await TestServer.run(clock: clock) { request in
            HTTPResponse(
                body: .stream { writer in
                    async let body = request.body.text()
                    for await _ in released { break }
                    try await writer.write("begun ")
                    try await writer.write(body)
                })
        } using: { test in
            let stream = try await test.connect()
            try await stream.write(Array("PUT / HTTP/1.0\r\nContent-Length: 3\r\n\r\n".utf8))
            _ = try await stream.text(until: "\r\n\r\n")
            try await test.settle()
            release.yield()
            _ = try await stream.text(until: "begun ")
            clock.advance(by: .seconds(1))
            try await test.settle()
            try await stream.write(Array("abc".utf8))
            #expect(try await stream.text() == "abc")
        }
    }

    @Test func hijackGivesTheRawStream() async throws {
        let clock = HandClock()
        try await TestServer.run(clock: clock) { request in
            if request.path == "/slow" {
                // Long enough for the connection to be watched meanwhile.
                clock.advance(by: .seconds(1))
                try await Task.sleep(for: .milliseconds(50))
            }
            return .hijack(request, contentType: "application/vnd.docker.raw-stream") { stream in
                while true {
                    let bytes = try await stream.read(upTo: 5)
                    if bytes.isEmpty { break }
                    try await stream.write(bytes)
                }
                try await stream.write(Array("bye".utf8))
            }
        } using: { test in
            for path in ["/fast", "/slow"] {
                // What is sent behind the head before the answer belongs to the raw stream.
                let request = "POST \(path) HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\nearly "
                let stream = try await test.connect()
                try await stream.write(Array(request.utf8))
                let head = try await stream.text(until: "early ")
                #expect(head.hasPrefix("HTTP/1.1 101 UPGRADED\r\n"))
                #expect(head.contains("Upgrade: tcp\r\n") && head.contains("Connection: Upgrade\r\n"))
                try await stream.write(Array("and late".utf8))
                try await stream.shutdownWrite()
                #expect(try await stream.text() == "and latebye")
            }
            let upgrade = try await test.client().upgrade(HTTPRequest(.post, "/fast"))
            let stream = try #require(upgrade.stream)
            #expect(upgrade.response.headers["Content-Type"] == "application/vnd.docker.raw-stream")
            try await stream.write(Array("echo".utf8))
            try await stream.shutdownWrite()
            #expect(try await stream.text() == "echobye")
            stream.close()
            let old = try await test.exchange("POST / HTTP/1.1\r\nHost: a\r\n\r\nx", until: "x")
            #expect(old.hasPrefix("HTTP/1.1 200 OK\r\n") && old.hasSuffix("\r\n\r\nx"))
        }
    }

    @Test func unreadBodiesAreDrainedOrTheConnectionCloses() async throws {
        var limits = HTTPLimits()
        limits.drainBytes = 1000
        try await TestServer.run(limits: limits, handler: Self.hello) { test in
            let stream = try await test.connect()
            let small = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 900\r\n\r\n" + String(repeating: "x", count: 900)
            for _ in 0..<2 {
                try await stream.write(Array(small.utf8))
                _ = try await stream.text(until: "hello\n")
            }
            let large = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 90000\r\n\r\n"
            try await stream.write(Array((large + String(repeating: "x", count: 90000)).utf8))
            let last = try await stream.text()
            #expect(last.hasSuffix("hello\n"))
            // Or the client's next request would be sent into a connection that is about to end.
            #expect(last.contains("Connection: close\r\n"), "\(last)")
        }
    }
}
