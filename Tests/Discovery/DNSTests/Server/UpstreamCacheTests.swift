import Platform
import TestSupport
import Testing

@testable import DNS

struct UpstreamCacheTests {
    static func query(_ name: String = "Example.com", edns: EDNS? = nil) throws -> DNSMessage {
        DNSMessage(id: 5, query: DNSQuestion(try DomainName(name), .a), edns: edns)
    }

    static func answer(
        to query: DNSMessage, _ code: ResponseCode = .noError, times: [UInt32], negative: (UInt32, UInt32)? = nil
    ) throws -> UpstreamAnswer {
        var answer = DNSMessage(answering: query, code)
        answer.edns = query.edns
        answer.answers = times.enumerated().map { index, time in
            ResourceRecord(query.questions[0].name, timeToLive: time, .a(IPv4Address(192, 0, 2, UInt8(index))))
        }
        if let (time, minimum) = negative {
            let authority = StartOfAuthority(
                primary: .root, mailbox: .root, serial: 1, refresh: 2, retry: 3, expire: 4, minimum: minimum)
            answer.authorities = [ResourceRecord(.root, timeToLive: time, .soa(authority))]
        }
        return try UpstreamAnswer(answer.encoded())
    }

    @Test func answersAreKeptAsLongAsTheySay() throws {
        let query = try Self.query()
        #expect(try Self.answer(to: query, times: [60, 20]).lifetime == 20)
        #expect(try Self.answer(to: query, times: [.max]).lifetime == 86_400)
        #expect(try Self.answer(to: query, times: [], negative: (100, 30)).lifetime == 30)
        #expect(try Self.answer(to: query, .noSuchName, times: [], negative: (40, 9_000)).lifetime == 40)
        #expect(try Self.answer(to: query, .noSuchName, times: []).lifetime == 0)
        #expect(try Self.answer(to: query, .serverFailure, times: [60]).lifetime == 0)
        var cut = DNSMessage(answering: query)
        cut.answers = [ResourceRecord(query.questions[0].name, timeToLive: 60, .a(.loopback))]
        cut.isTruncated = true
        #expect(try UpstreamAnswer(cut.encoded()).lifetime == 0)
    }

    @Test func keptAnswersGrowOldAndKeepTheSpellingOfTheQuestion() throws {
        var cache = UpstreamCache()
        let query = try Self.query()
        let question = UpstreamQuestion(query.questions[0], of: query)
        cache.store(try Self.answer(to: query, times: [60, 20]), to: question, now: 100)
        var other = try Self.query("eXAMPLE.COM")
        other.id = 0xABCD
        let found = cache.answer(to: UpstreamQuestion(other.questions[0], of: other), now: 115)
        let (answer, age) = try #require(found)
        let reply = try DNSMessage(decoding: answer.reply(to: other, age: age, limit: 512))
        #expect(reply.id == 0xABCD && reply.questions[0].name.description == "eXAMPLE.COM")
        #expect(reply.answers.map(\.timeToLive) == [45, 5])
        #expect(cache.answer(to: question, now: 120) == nil && cache.count == 0)
    }

    @Test func questionsWithOtherOptionsHaveOtherAnswers() throws {
        var cache = UpstreamCache()
        let query = try Self.query()
        cache.store(
            try Self.answer(to: query, times: [60]), to: UpstreamQuestion(query.questions[0], of: query), now: 0)
        let signed = try Self.query(edns: EDNS(udpPayloadSize: 1_232, dnssecOK: true))
        #expect(cache.answer(to: UpstreamQuestion(signed.questions[0], of: signed), now: 1) == nil)
    }

    @Test func longAnswersAreMarkedAsCut() throws {
        let query = try Self.query()
        let answer = try Self.answer(to: query, times: Array(repeating: 60, count: 100))
        let reply = try DNSMessage(decoding: answer.reply(to: query, limit: 512))
        #expect(reply.isTruncated && reply.answers.isEmpty && reply.questions == query.questions)
    }

    @Test func theCacheIsBoundedAndKeepsWhatIsUsed() throws {
        var cache = UpstreamCache()
        var used: UpstreamQuestion?
        for number in 0..<35_000 {
            let query = try Self.query("name\(number).example.com")
            let question = UpstreamQuestion(query.questions[0], of: query)
            if number == 0 { used = question }
            cache.store(try Self.answer(to: query, times: [600]), to: question, now: 0)
            if number % 1_000 == 0, let used { #expect(cache.answer(to: used, now: 1) != nil) }
        }
        #expect(cache.count < 2 * UpstreamCache.generationLimit / 256 && cache.count > 5_000)
    }

    @Test func damagedAnswersNeverTrap() async throws {
        let query = try Self.query()
        let answer = try Self.answer(to: query, times: [60, 20], negative: (5, 5)).bytes
        try await Mutator([answer], spice: DNSMessageTests.spice, seed: 2).feed(atLeast: 20_000) { bytes, _ in
            guard let answer = try? UpstreamAnswer(bytes) else { return false }
            #expect(answer.reply(to: query, age: 7, limit: 4_096).count <= 4_096)
            return true
        }
    }

    @Test func aServerThatSendsQueriesBackIsFound() throws {
        var loops = LoopGuard()
        var random = Seeded(1)
        let servers = (1...2).map { SocketAddress.ipv4(IPv4Address(192, 0, 2, $0), 53) }
        let name = try DomainName("www.example.com")
        let probes = loops.check(servers, near: name, now: 10, using: &random)
        #expect(probes.map(\.server) == servers && probes.allSatisfy { $0.name.isWithin(name) })
        #expect(loops.check(servers, near: name, now: 11, using: &random).isEmpty)
        #expect(loops.server(asking: name) == nil)
        #expect(loops.server(asking: try DomainName(probes[1].name.description.uppercased())) == servers[1])
        loops.exclude(servers[1], forAddresses: false, now: 12)
        #expect(loops.nextReturn(after: 13) == 12 + LoopGuard.exclusion)
        func isExcluded(_ index: Int, forAddresses: Bool = false, now: Int64 = 13) -> Bool {
            loops.isExcluded(servers[index], forAddresses: forAddresses, now: now)
        }
        #expect(isExcluded(1) && !isExcluded(0) && !isExcluded(1, forAddresses: true))
        #expect(!isExcluded(1, now: 12 + LoopGuard.exclusion))
    }

    @Test(arguments: [
        ("127.0.0.1:53", "127.0.0.1:53", true), ("127.0.0.1:8600", "127.0.0.1:53", false),
        ("0.0.0.0:53", "127.0.0.53:53", true), ("0.0.0.0:8600", "127.0.0.53:53", false),
        ("0.0.0.0:53", "192.0.2.77:53", false), ("[::]:53", "127.0.0.1:53", true),
    ])
    func theServerKnowsItsOwnAddresses(own: String, upstream: String, isOwn: Bool) throws {
        let address = try #require(SocketAddress.parse(own))
        let server = try #require(SocketAddress.parse(upstream))
        #expect(address.isReached(by: server) == isOwn)
    }

    @Test(arguments: [
        ("127.0.0.1", true), ("10.9.8.7", true), ("172.31.0.1", true), ("172.32.0.1", false), ("192.0.2.1", false),
        ("::1", true), ("fd00::1", true), ("fe80::1", true), ("2001:db8::1", false),
    ])
    func namesOfOthersAreForPrivateNetworks(address: String, isPrivate: Bool) throws {
        let host = try #require(HostAddress(address))
        #expect(host.isPrivate == isPrivate)
    }
}
