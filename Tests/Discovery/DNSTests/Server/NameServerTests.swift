import Glibc
import Platform
import Synchronization
import TestSupport
import Testing

@testable import DNS

/// Real sockets of the loopback. The rows are those of scenarios.md, DNS.
struct NameServerTests {
    static func address(_ text: String) throws -> IPv4Address { try #require(IPv4Address(text)) }

    @Test func bothTransportsAreAnswered() async throws {
        let bed = try await NameServerBed()
        defer { bed.close() }
        #expect(try await Set(bed.ask("web.service.consul").answers.map(\.text)) == ["A 192.0.2.1", "A 192.0.2.2"])
        #expect(try await bed.askOverTCP("db.service.consul").answers.map(\.text) == ["A 10.0.1.2"])
        #expect(try await bed.ask("example.com").responseCode == .refused)
        #expect(try await bed.askOverTCP("example.com").responseCode == .refused)
        // Datagrams are counted once the answer is on its way.
        try await eventually { bed.count("answered") == 2 && bed.count("refused") == 2 }
    }

    @Test func answersComeFromTheAddressThatWasAsked() async throws {
        let bed = try await NameServerBed(address: .ipv4(.any, 0))
        defer { bed.close() }
        // The client's socket is connected: an answer from 127.0.0.1 would not reach it.
        let host = try Self.address("127.0.0.2")
        #expect(try await bed.ask("db.service.consul", at: host).answers.map(\.text) == ["A 10.0.1.2"])
    }

    @Test func anAddressInUseIsAnError() async throws {
        let bed = try await NameServerBed()
        defer { bed.close() }
        await #expect(throws: SystemError.self) { try await NameServerBed(address: bed.address) }
        bed.server.stop()
        // Threads let go of their sockets a moment later.
        try await eventually {
            guard let next = try? await NameServerBed(address: bed.address) else { return false }
            next.close()
            return true
        }
    }

    @Test func damagedDatagramsAreCounted() async throws {
        let bed = try await NameServerBed()
        defer { bed.close() }
        let client = try bed.connect()
        for bytes: [UInt8] in [[1], Array(repeating: 0xFF, count: 600), [0, 9, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xC0]] {
            try checked(send(client.rawValue, bytes, bytes.count, 0), "send")
        }
        #expect(try NameServerBed.receive(on: client).responseCode == .formatError)
        try await eventually { bed.count("damaged") == 3 }
    }

    /// Row 12: A and AAAA from one socket, together, while others ask too.
    @Test func pairsOfQueriesAreAllAnswered() async throws {
        let bed = try await NameServerBed()
        defer { bed.close() }
        let name = try DomainName("db.service.consul")
        let queries = [RecordType.a, .aaaa].map { DNSMessage(id: 0, query: DNSQuestion(name, $0)).encoded() }
        try await withThrowingTaskGroup { group in
            for _ in 0..<4 {
                group.addTask {
                    try await runOnThread(named: "test-client") {
                        let client = try bed.connect()
                        for round in 0..<2_500 { try Self.askPair(queries, round, on: client) }
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Sends both and waits for both answers: one with a record, one without.
    private static func askPair(_ queries: [[UInt8]], _ round: Int, on client: borrowing Descriptor) throws {
        for (index, query) in queries.enumerated() {
            var query = query
            (query[0], query[1]) = (UInt8(truncatingIfNeeded: round), UInt8(index))
            try checked(send(client.rawValue, query, query.count, 0), "send")
        }
        var answered: Set<UInt8> = []
        var reply = [UInt8](repeating: 0, count: 512)
        for _ in queries {
            let count = try checked(recv(client.rawValue, &reply, reply.count, 0), "recv")
            if count > 12, reply[0] == UInt8(truncatingIfNeeded: round), reply[7] == 1 - reply[1] {
                answered.insert(reply[1])
            }
        }
        if answered != [0, 1] { Issue.record("round \(round): answers to \(answered)") }
    }

    @Test func othersNamesAreAskedOnceAndKept() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "test-dns", time: clock)
        let upstream = try FakeUpstream(loop: loop, delay: .milliseconds(50))
        defer { upstream.close() }
        let bed = try await NameServerBed(upstreams: .servers([upstream.address]), loop: loop)
        defer { bed.close() }
        let asking = Task {
            try await withThrowingTaskGroup { group in
                for _ in 0..<5 {
                    group.addTask {
                        let reply = try await bed.ask("example.com")
                        #expect(reply.answers.map(\.text) == ["A 192.0.2.1"])
                    }
                }
                try await group.waitForAll()
            }
        }
        // So much time passes that it answers, and not so much that it would be asked again.
        try await eventually { upstream.asked.contains("example.com") }
        try await loop.settle()
        clock.advance(by: .milliseconds(50))
        try await asking.value
        #expect(try await bed.askOverTCP("EXAMPLE.com").answers.map(\.text) == ["A 192.0.2.1"])
        // Whether two answers are the same server's is asked below the name, at most once.
        #expect(upstream.asked.filter { $0 == "example.com" }.count == 1 && upstream.asked.count <= 2)
        #expect(bed.count("forwarded") == 1 && bed.count("cached") >= 1)
        let isOver = Atomic(false)
        let failure = Task {
            defer { isOver.store(true, ordering: .relaxed) }
            return try await bed.ask("broken.example")
        }
        try await clock.advance(by: .milliseconds(50)) { isOver.load(ordering: .relaxed) }
        #expect(try await failure.value.responseCode == .serverFailure)
    }

    /// Row 6: an alias that leads out of the domain is followed.
    @Test func aliasesOfOthersNamesAreFollowed() async throws {
        let loop = try EventLoop(name: "test-dns", time: HandClock())
        let upstream = try FakeUpstream(loop: loop)
        defer { upstream.close() }
        let bed = try await NameServerBed(upstreams: .servers([upstream.address]), loop: loop)
        defer { bed.close() }
        let expected = ["CNAME mx.example.com", "A 192.0.2.1"]
        #expect(try await bed.ask("mail.service.consul").answers.map(\.text) == expected)
        #expect(try await bed.askOverTCP("mail.service.consul").answers.map(\.text) == expected)
        #expect(upstream.asked == ["mx.example.com"])
    }

    @Test func queryThatMissedTheCacheUsesAnAnswerThatArrivedSince() async throws {
        let loop = try EventLoop(name: "test-dns", time: HandClock())
        defer { loop.stop() }
        let upstream = try FakeUpstream(loop: loop)
        defer { upstream.close() }
        let resolver = UpstreamResolver(
            UpstreamSource(fixed: UpstreamServers([upstream.address])), own: .ipv4(.loopback, 53),
            counters: NameServerCounters(Metrics()), loop: loop)
        let query = DNSMessage(id: 1, query: DNSQuestion(try DomainName("example.com"), .a)).encoded()
        for _ in 0..<2 {
            let reply = try DNSMessage(decoding: await resolver.answer(query, over: .udp))
            #expect(reply.answers.map(\.text) == ["A 192.0.2.1"])
        }
        #expect(upstream.asked == ["example.com"])
    }

    /// Row 8: TC of an upstream server.
    @Test func aCutAnswerStaysMarkedAndIsWholeOverTCP() async throws {
        let loop = try EventLoop(name: "test-dns", time: HandClock())
        let upstream = try FakeUpstream(loop: loop) { $0.isTruncated = true }
        defer { upstream.close() }
        let bed = try await NameServerBed(upstreams: .servers([upstream.address]), loop: loop)
        defer { bed.close() }
        let reply = try await bed.ask("example.com")
        #expect(reply.isTruncated && reply.responseCode == .noError)
        #expect(try await bed.askOverTCP("example.com").answers.map(\.text) == ["A 192.0.2.1"])
    }

    /// Row 9: upstream servers that are this one, or lead back to it.
    @Test func loopsAreNoticedAndClusterNamesStillAnswered() async throws {
        let first = try await NameServerBed()
        // Two servers that ask each other; the second one's address is known only when it runs.
        let second = try await NameServerBed(upstreams: .servers([first.address]))
        defer { second.close() }
        let address = first.address
        first.close()
        var again: NameServerBed?
        try await eventually {
            again = try? await NameServerBed(address: address, upstreams: .servers([second.address, address]))
            return again != nil
        }
        let bed = try #require(again)
        defer { bed.close() }
        for name in ["www.example.com", "example.com"] {
            let (reply, time) = try await bed.askTimed(name)
            #expect(reply.responseCode == .serverFailure && time < .seconds(60))
        }
        #expect(try await bed.ask("db.service.consul").answers.map(\.text) == ["A 10.0.1.2"])
        #expect(bed.count("forwarded") + second.count("forwarded") < 20)
    }

    /// Row 9: a server that sends back the names of private addresses only, as is usual where it forwards the cluster's domain, is
    /// still asked for all others.
    @Test func aServerThatSendsBackNamesOfAddressesStaysOfUse() async throws {
        let loop = try EventLoop(name: "test-dns")
        // As if it waited for the answer to what it sent back.
        let upstream = try FakeUpstream(loop: loop) { reply in
            if reply.questions.contains(where: { $0.name.isOfAddresses }) { reply.questions = [] }
        }
        defer { upstream.close() }
        let bed = try await NameServerBed(upstreams: .servers([upstream.address]), loop: loop)
        defer { bed.close() }
        let name = "77.2.0.192.in-addr.arpa"
        let client = try bed.connect()
        try await eventually {
            // The second one comes while the first one is under way, and has the server asked for a name that is new.
            for id in UInt16(1)...2 {
                try NameServerBed.send(DNSMessage(id: id, query: DNSQuestion(try DomainName(name), .ptr)), on: client)
            }
            guard let secret = upstream.asked.last(where: { $0.hasSuffix("." + name) }) else { return false }
            return try await bed.ask(secret).responseCode == .refused
        }
        #expect(try await bed.ask(name, .ptr).responseCode == .serverFailure)
        #expect(try await bed.ask("example.com").answers.map(\.text) == ["A 192.0.2.1"])
    }

    /// Row 9: the host's file names this very server, at first or later.
    @Test(.enabled(if: Probe.canCreateNetworkNamespaces, "needs root and network namespaces"))
    func theHostsFileMayNameThisServer() async throws {
        let directory = try TemporaryDirectory("dns")
        let file = directory.file("resolv.conf")
        let namespace = try NetworkNamespace.create(at: directory.file("ns"))
        defer { try? namespace.remove() }
        try Files.write(file, Array("nameserver 127.0.0.1\n".utf8))
        // The loop's thread is made in the namespace and stays there.
        let (loop, server, upstream) = try await namespace.perform {
            var settings = DNSServerSettings()
            settings.address = .ipv4(.loopback, 53)
            settings.upstreams = .file(file)
            let loop = try EventLoop(name: "test-dns")
            let server = try NameServer(
                settings, directory: TableDirectory.example(), loop: loop, metrics: Metrics())
            _ = try server.open()
            return (loop, server, try FakeUpstream(loop: loop, host: IPv4Address(127, 0, 0, 2), port: 53))
        }
        defer {
            server.stop()
            upstream.close()
            loop.stop()
        }
        func ask(_ name: String) async throws -> DNSMessage {
            let query = DNSMessage(id: 1, query: DNSQuestion(try DomainName(name), .a))
            return try await namespace.perform {
                let client = try NameServerBed.connect(to: .ipv4(.loopback, 53))
                try NameServerBed.send(query, on: client)
                return try NameServerBed.receive(on: client)
            }
        }
        #expect(try await ask("example.com").responseCode == .serverFailure)
        #expect(try await ask("db.service.consul").answers.map(\.text) == ["A 10.0.1.2"])
        try Files.write(file, Array("nameserver 127.0.0.1\nnameserver 127.0.0.2\n".utf8))
        try await eventually { try await ask("example.com").answers.map(\.text) == ["A 192.0.2.1"] }
        // More than once where this server was held up.
        #expect(Set(upstream.asked) == ["example.com"])
    }

    /// Row 13: one of two upstream servers is dead.
    @Test func aDeadUpstreamServerCostsLittle() async throws {
        let loop = try EventLoop(name: "test-dns")
        let silent = try FakeUpstream(loop: loop, delay: .seconds(600))
        let upstream = try FakeUpstream(loop: loop)
        defer {
            silent.close()
            upstream.close()
        }
        let bed = try await NameServerBed(upstreams: .servers([silent.address, upstream.address]), loop: loop)
        defer { bed.close() }
        let (reply, time) = try await bed.askTimed("example.com")
        #expect(reply.answers.map(\.text) == ["A 192.0.2.1"] && time < .seconds(60))
    }

    /// Row 13: who asks over a stream is told, too, however long it takes.
    @Test func silentUpstreamServersDoNotEndAStream() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "test-dns", time: clock)
        let held = Mutex<[SocketStream]>([])
        let silent = try SocketListener(on: .ipv4(.loopback, 0), loop: loop) { stream in
            held.withLock { $0.append(stream) }
        }
        defer { silent.close() }
        let bed = try await NameServerBed(upstreams: .servers([silent.address, silent.address]), loop: loop)
        defer { bed.close() }
        let isOver = Atomic(false)
        let asking = Task {
            defer { isOver.store(true, ordering: .relaxed) }
            return try await bed.askOverTCP("example.com").responseCode
        }
        try await eventually { held.withLock { !$0.isEmpty } }
        try await clock.advance(by: .seconds(1)) { isOver.load(ordering: .relaxed) }
        #expect(try await asking.value == .serverFailure)
    }
}
