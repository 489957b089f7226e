import Platform
import TestSupport
import Testing

@testable import Discovery
@testable import HTTP

/// Changes that go to a watcher's socket while its task sleeps.
@Suite(.timeLimit(.minutes(15))) struct KeyFeedOutletTests {
    @Test func theTaskSleepsUntilItsPatienceAfterTheLastChangeEnds() async throws {
        let clock = HandClock()
        let member = try LoneMember(waits: clock)
        let hub = member.watches
        let (server, client) = try SocketStream.pair(loop: hub.loop)
        let feed = KeyFeed(.prefix([]), after: 0, outlet: ChunkOutlet(loop: hub.loop, stream: server))
        let next = Task(executorPreference: hub.loop) { await feed.next(hub, patience: .seconds(30)) }
        try await hub.loop.settle()
        for revision in 1...3 {
            _ = try await member.ask(.put, "/v1/kv/k", "\(revision)")
            let text = String(decoding: try await client.read(upTo: 1_000), as: UTF8.self)
            #expect(text.contains("{\"Revision\":\(revision),"))
            clock.advance(by: .seconds(20))
            try await hub.loop.settle()
        }
        clock.advance(by: .seconds(10))
        if case .progress(3)? = await next.value {} else { Issue.record("no progress up to revision 3") }
        withExtendedLifetime(member) {}
    }

    @Test func aWatcherWithAFullSocketGetsEveryChangeOnceAndInOrder() async throws {
        let member = try LoneMember(waits: HandClock())
        let loop = member.watches.loop
        let directory = try TemporaryDirectory("watch")
        let server = HTTPServer(loop: loop) { await DiscoveryAPI(cluster: member).respond(to: $0) }
        let client = try await SocketStream.connect(to: server.listen(on: .unix(directory.file("s"))), loop: loop)
        try await client.write(Array("GET /v1/kv/k?watch HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n".utf8))
        var bytes = try await client.read(upTo: 1_000)
        for number in 1...20 {
            try await loop.settle()
            _ = try await member.ask(.put, "/v1/kv/k", "\(number)" + String(repeating: "x", count: 30_000))
        }
        let end = Array("\"ModifyIndex\":20}}]}\n\r\n".utf8)
        while bytes.suffix(end.count) != end[...] {
            let more = try await client.read(upTo: 1 << 16)
            try #require(!more.isEmpty)
            bytes += more
        }
        let revisions = String(decoding: bytes, as: UTF8.self).split(byte: "\n").compactMap {
            $0.after(bytes: "{\"Revision\":").flatMap { Int($0.cut(byte: ",").before) }
        }
        #expect(revisions == Array(0...20))
        await server.shutdown(within: .seconds(1))
    }
}
