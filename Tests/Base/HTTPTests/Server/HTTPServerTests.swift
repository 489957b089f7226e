import Foundation
import Glibc
import Platform
import Synchronization
import TestSupport
import Testing

@testable import HTTP

@Suite(.timeLimit(.minutes(15))) struct HTTPServerTests {
    static let hello: HTTPHandler = { _ in .text("hello\n") }

    @Test func aConnectionCarriesManyRequests() async throws {
        let seen = Mutex<[String]>([])
        let observer = HTTPServerObserver(onExchange: { exchange in
            seen.withLock { $0.append("\(exchange.method) \(exchange.status.code)") }
        })
        try await TestServer.run(observer: observer, handler: Self.hello) { test in
            let stream = try await test.connect(test.tcp)
            for _ in 0..<3 {
                try await stream.write(Array("GET / HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
                let text = try await stream.text(until: "hello\n")
                #expect(text.hasPrefix("HTTP/1.1 200 OK\r\nDate: "))
                #expect(text.contains("Content-Length: 6\r\n") && !text.contains("Connection"))
            }
            // Pipelined, cut in the middle, the last one closing.
            let burst = "GET /a HTTP/1.1\r\nHost: a\r\n\r\nHEAD /b HTTP/1.1\r\nHost: a\r\n\r\nGET /c HTTP/1.0\r\n\r\n"
            try await stream.write(Array(burst.utf8.prefix(40)))
            try await stream.write(Array(burst.utf8.dropFirst(40)))
            let text = try await stream.text()
            #expect(text.components(separatedBy: "HTTP/1.1 200 OK").count == 4)
            #expect(text.components(separatedBy: "hello\n").count == 3)
            #expect(text.contains("Connection: close"))
        }
        #expect(seen.withLock { $0 } == Array(repeating: "GET 200", count: 4) + ["HEAD 200", "GET 200"])
    }

    @Test func theKernelAsksASilentPeerWhetherItIsStillThere() async throws {
        try await TestServer.run(handler: Self.hello) { test in
            let client = test.client(test.tcp)
            #expect(try await client.send(HTTPRequest(.get, "/")).body.text() == "hello\n")
            let port = String(try #require(test.tcp.port), radix: 16, uppercase: true)
            let address = "0100007F:" + String(repeating: "0", count: 4 - port.count) + port
            // Of proc(5): the addresses, the state (1 is a connection), and the timer that runs (2 is keepalive).
            try await eventually {
                let lines = try Files.readText("/proc/self/net/tcp").split(separator: "\n")
                let ends = lines.map { $0.split(separator: " ") }.filter {
                    $0[3] == "01" && ($0[1] == address || $0[2] == address)
                }
                return ends.count == 2 && ends.allSatisfy { $0[5].hasPrefix("02:") }
            }
            client.close()
        }
    }

    @Test func anAnswerForManyIsSentAsAnyOther() async throws {
        let shared = HTTPResponse.text("news").forMany()
        try await TestServer.run {
            var response = shared
            if $0.path == "/changed" { response.headers.add("X-Late", "1") }
            return response
        } using: { test in
            let stream = try await test.connect()
            for path in ["/", "/", "/changed", "/"] {
                try await stream.write(Array("GET \(path) HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
                let text = try await stream.text(until: "news")
                #expect(text.hasPrefix("HTTP/1.1 200 OK\r\nDate: ") && text.hasSuffix("Content-Length: 4\r\n\r\nnews"))
                #expect(text.contains("X-Late: 1") == (path == "/changed"))
            }
            let head = try await test.exchange("HEAD / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            #expect(head.hasSuffix("Connection: close\r\n\r\n") && head.contains("Content-Length: 4"))
            let old = try await test.exchange("GET / HTTP/1.0\r\n\r\n")
            #expect(old.hasSuffix("Connection: close\r\n\r\nnews"))
        }
    }

    @Test(arguments: RequestParserTests.bad)
    func malformedRequestsGetAnAnswerAndAClosedConnection(_ request: String, _ status: Int) async throws {
        try await TestServer.run {
            _ = try await $0.body.collect(upTo: 1000)
            return .text("ok")
        } using: { test in
            let text = try await test.exchange(request)
            #expect(text.hasPrefix("HTTP/1.1 \(status) "), "\(text)")
            #expect(text.contains("{\"message\":\"") && text.contains("Connection: close"))
        }
    }

    @Test func errorsOfHandlersAreAnswers() async throws {
        struct Odd: Error, CustomStringConvertible { var description: String { "odd\r\nthing" } }
        try await TestServer.run { request in
            if request.path == "/conflict" {
                throw HTTPError(.conflict, "name \"x\" is taken", headers: ["X-Evil": "a\r\nb: c"])
            }
            throw Odd()
        } using: { test in
            let client = test.client()
            let conflict = try await client.send(HTTPRequest(.get, "/conflict"))
            #expect(conflict.status == .conflict)
            #expect(conflict.headers["X-Evil"] == "a  b: c")
            #expect(try await conflict.body.text() == "{\"message\":\"name \\\"x\\\" is taken\"}\n")
            let odd = try await client.send(HTTPRequest(.get, "/"))
            #expect(odd.status == .internalServerError)
            #expect(try await odd.body.text().contains("odd\\r\\nthing"))
        }
    }

    @Test func theClientsLeavingCancelsTheHandler() async throws {
        let events = Mutex<[String]>([])
        let clock = HandClock()
        try await TestServer.run(clock: clock) { request in
            if request.path == "/stream" {
                return HTTPResponse(
                    body: .stream { writer in
                        try await writer.write("x")
                        await untilCancelled()
                        events.withLock { $0.append("stream cancelled") }
                        throw CancellationError()
                    })
            }
            events.withLock { $0.append("handler") }
            await untilCancelled()
            events.withLock { $0.append("handler cancelled") }
            return .text("late")
        } using: { test in
            let stream = try await test.connect()
            try await stream.write(Array("GET /wait HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
            try await eventually { events.withLock { $0 } == ["handler"] }
            stream.close()
            try await clock.advance(by: .milliseconds(100)) { events.withLock { $0.last } == "handler cancelled" }

            let client = test.client(test.tcp)
            func takeOnePiece() async throws {
                var pieces = try await client.send(HTTPRequest(.get, "/stream")).body.makeAsyncIterator()
                #expect(try await pieces.next() == [0x78])
            }
            try await takeOnePiece()
            try await clock.advance(by: .milliseconds(100)) { events.withLock { $0.last } == "stream cancelled" }
        }
        #expect(events.withLock { $0 } == ["handler", "handler cancelled", "stream cancelled"])
    }

    /// The second request comes while the connection is watched for the client's leaving.
    @Test func aPipelinedRequestWaitsForASlowHandler() async throws {
        let clock = HandClock()
        let (started, start) = AsyncStream.makeStream(of: Void.self)
        let (released, release) = AsyncStream.makeStream(of: Void.self)
        try await TestServer.run(clock: clock) { request in
            if request.path == "/one" {
                start.yield()
                for await _ in released { break }
            }
            return .text(request.path)
        } using: { test in
            let stream = try await test.connect()
            try await stream.write(Array("GET /one HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
            for await _ in started { break }
            clock.advance(by: .seconds(1))
            try await test.settle()
            try await stream.write(Array("GET /two HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
            try await test.settle()
            release.yield()
            let text = try await stream.text(until: "/two")
            #expect(text.contains("/one"))
        }
    }

    @Test func aConnectionAcceptedElsewhereIsServedWithItsPeer() async throws {
        try await TestServer.run {
            .text($0.peer.nodeID ?? "nobody")
        } using: { test in
            let (near, far) = try SocketStream.pair(loop: test.loop)
            let serving = Task { await test.server.serve(far, peer: HTTPPeer(nodeID: "node-1", role: "manager")) }
            try await near.write(Array("GET / HTTP/1.0\r\n\r\n".utf8))
            #expect(try await near.text().hasSuffix("node-1"))
            await serving.value
        }
    }

    @Test func howAConnectionCameInIsSaid() async throws {
        try await TestServer.run { request in
            let text =
                switch request.peer.entrance {
                case .local(let user): "local \(user.map { "\($0)" } ?? "")"
                case .open, .browser: "open"
                case .secured(let certificate): "secured \(certificate == nil)"
                case nil: "nowhere"
                }
            return .text(text)
        } using: { test in
            let get = { (client: HTTPClient) in try await client.send(HTTPRequest(.get, "/")).body.text() }
            #expect(try await get(test.client()) == "local \(getuid())")
            #expect(try await get(test.client(test.tcp)) == "open")
            let address = try test.server.listen(on: try #require(SocketAddress.parse("127.0.0.1:0"))) { stream in
                let first = try await stream.read(upTo: 1)
                guard first == [1] else { throw HTTPError(.forbidden, "not secured") }
                return (stream, HTTPPeer(entrance: .secured(nil)))
            }
            let plain = try? await test.exchange("GET / HTTP/1.0\r\n\r\n", over: address)
            #expect(plain ?? "" == "", "closed without a word")
            #expect(try await test.exchange("\u{1}GET / HTTP/1.0\r\n\r\n", over: address).hasSuffix("secured true"))
        }
    }

    /// Root, and the group `martlet` where there is one.
    @Test(.enabled(if: getuid() == 0, "not root")) func aUnixSocketIsForItsGroup() async throws {
        try await TestServer.run { _ in
            .text("")
        } using: { test in
            let (group, name) = try #require(
                getgrgid(1).map { ($0.pointee.gr_gid, String(cString: $0.pointee.gr_name)) })
            let path = FileManager.default.temporaryDirectory.path + "/group-\(UUID().uuidString.prefix(8))"
            defer { unlink(path) }
            try test.server.listen(on: .unix(path), group: name)
            var status = stat()
            #expect(stat(path, &status) == 0)
            #expect(status.st_mode & 0o7777 == 0o660 && status.st_gid == group && status.st_uid == 0)
            let other = path + "o"
            defer { unlink(other) }
            try test.server.listen(on: .unix(other), group: "no-such-group")
            #expect(stat(other, &status) == 0)
            #expect(status.st_mode & 0o7777 == 0o660 && status.st_gid == getgid())
        }
    }

    @Test(arguments: ["/stream", "/hijack"], [false, true])
    func shutdownDoesNotWaitForStreams(path: String, beginsLate: Bool) async throws {
        let clock = HandClock()
        let (released, release) = AsyncStream.makeStream(of: Void.self)
        let isHandling = Atomic(false)
        try await TestServer.run(clock: clock) { request in
            isHandling.store(true, ordering: .releasing)
            if beginsLate { for await _ in released { break } }
            if request.path == "/hijack" { return .hijack(request) { _ = try await $0.read(upTo: 1) } }
            return HTTPResponse(body: .stream { _ in await untilCancelled() })
        } using: { test in
            let stream = try await test.connect()
            try await stream.write(Array("GET \(path) HTTP/1.1\r\nHost: a\r\n\r\n".utf8))
            try await eventually { isHandling.load(ordering: .acquiring) }
            if !beginsLate { _ = try await stream.text(until: "\r\n\r\n") }
            let begin = clock.monotonic
            async let stopped: Void = test.server.shutdown(within: .seconds(1_000_000))
            try await eventually { (try? await test.connect()) == nil }
            release.yield()
            try await eventually {
                clock.advance(by: .milliseconds(100))
                return test.server.connectionCount == 0
            }
            await stopped
            #expect(clock.monotonic - begin < .seconds(1_000_000))
            stream.close()
        }
    }

    @Test func shutdownLetsAnswersFinishAndCancelsTheRest() async throws {
        let clock = HandClock()
        let (started, start) = AsyncStream.makeStream(of: Void.self)
        let (released, release) = AsyncStream.makeStream(of: Void.self)
        let wasCancelled = Atomic(false)
        try await TestServer.run(clock: clock) { request in
            start.yield()
            if request.path == "/long" {
                await withTaskCancellationHandler {
                    await untilCancelled()
                } onCancel: {
                    wasCancelled.store(true, ordering: .releasing)
                }
                throw CancellationError()
            }
            for await _ in released { break }
            return .text("done")
        } using: { test in
            let client = test.client()
            let short = Task { try await client.send(HTTPRequest(.get, "/short")).body.text() }
            let long = Task { try await client.send(HTTPRequest(.post, "/long")) }
            var iterator = started.makeAsyncIterator()
            for _ in 0..<2 { _ = await iterator.next() }
            async let stopped: Void = test.server.shutdown(within: .seconds(1))
            // It takes nobody any more.
            try await eventually { (try? await test.connect()) == nil }
            release.yield()
            try await eventually { test.server.connectionCount == 1 }
            // In short steps: the cancelled handler has 100 ms for its answer.
            try await clock.advance(by: .milliseconds(50)) { wasCancelled.load(ordering: .acquiring) }
            await stopped
            let finished = try await short.value
            #expect(finished == "done")
            let cancelled = try await long.value
            #expect(cancelled.status == .serviceUnavailable)
            #expect(test.server.connectionCount == 0)
            await #expect(throws: (any Error).self) { try await client.send(HTTPRequest(.get, "/")) }
        }
    }

    @Test(.enabled(if: Files.exists("/usr/bin/curl"), "no curl here"))
    func curlIsServed() async throws {
        let curl = "/usr/bin/curl"
        try await TestServer.run { request in
            HTTPResponse(body: .stream { try await request.body.copy(to: $0) })
        } using: { test in
            guard case .unix(let path) = test.unix else {
                Issue.record("expected .unix")
                return
            }
            let command = ChildProcess.Command(
                curl, ["-sS", "--unix-socket", path, "-H", "Transfer-Encoding: chunked", "-T", "-", "http://a/echo"])
            let content = Array(String(repeating: "0123456789", count: 20_000).utf8)
            let output = try await ChildProcess.run(command, input: content, loop: test.clientLoop)
            #expect(output.stdout == content)
            let posted = ChildProcess.Command(
                curl, ["-sS", "-i", "-H", "Expect: 100-continue", "-d", "a=b", "http://\(test.tcp)/x"])
            let answer = try await ChildProcess.run(posted, loop: test.clientLoop)
            let text = String(decoding: answer.stdout, as: UTF8.self)
            #expect(text.hasPrefix("HTTP/1.1 100 Continue") && text.hasSuffix("a=b"))
        }
    }
}
