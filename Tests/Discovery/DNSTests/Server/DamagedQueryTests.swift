import Platform
import Synchronization
import TestSupport
import Testing

@testable import DNS

struct DamagedQueryTests {
    static func queries() throws -> [[UInt8]] {
        let names = ["web.service.consul", "V1.web.Service.consul", "1.2.0.192.in-addr.arpa", "example.com", "consul"]
        return try names.flatMap { name in
            try [RecordType.a, .srv, .any].map { type in
                let options = EDNS(udpPayloadSize: 1_232, options: [EDNS.Option(code: 10, data: Array(1...8))])
                return DNSMessage(
                    id: 5, query: DNSQuestion(try DomainName(name), type), edns: type == .a ? nil : options
                ).encoded()
            }
        }
    }

    /// Runs for `MARTLET_FUZZ_SECONDS`.
    @Test func damagedQueriesAreRefusedAndCounted() async throws {
        let zone = try DirectoryZone(DNSServerSettings(), directory: TableDirectory.example())
        let damaged = Atomic(0)
        let refused = Atomic(0)
        let corpus = try Self.queries() + [Self.manyQuestions()]
        try await Mutator(corpus, spice: DNSMessageTests.spice, seed: 3).feed { bytes, mutator in
            // A responder for each query would not meet answers that are kept.
            var responder = DirectoryResponder(zone, udpLimit: 1_232, seed: mutator.random.next())
            var isAnswered = false
            for query in [bytes, corpus[0], bytes] {
                let (outcome, reply) = responder.respond(to: query, over: .udp, mayForward: true)
                if case .reply(let count) = outcome {
                    let message = try? DNSMessage(decoding: reply)
                    #expect(message?.isResponse == true && reply.prefix(2) == query.prefix(2) && count <= 1_232)
                    if message?.responseCode == .formatError { refused.add(1, ordering: .relaxed) }
                    if query == bytes, message?.responseCode == .noError { isAnswered = true }
                }
            }
            damaged.add(responder.counts.damaged, ordering: .relaxed)
            return isAnswered
        }
        #expect(damaged.load(ordering: .relaxed) >= refused.load(ordering: .relaxed))
        #expect(refused.load(ordering: .relaxed) > 0)
    }

    /// The quick reader takes nothing that the codec refuses, and reads the same.
    @Test(arguments: 0..<4)
    func bothReadersAgree(seed: UInt64) throws {
        var mutator = Mutator(try Self.queries(), spice: DNSMessageTests.spice, seed: seed)
        var read = 0
        withUnsafeTemporaryAllocation(byteCount: 255, alignment: 1) { name in
            for _ in 0..<20_000 {
                let bytes = mutator.next()
                guard let quick = bytes.withUnsafeBytes({ PlainQuery($0, lowercasing: name) }) else { continue }
                read += 1
                guard let query = try? DNSMessage(decoding: bytes), query.questions.count == 1 else {
                    Issue.record("taken: \(bytes)")
                    continue
                }
                #expect(QueryResponder.refusal(of: query) == nil)
                #expect(Array(name[..<quick.nameLength]) == query.questions[0].name.lowercased.wire)
                #expect(quick.type == query.questions[0].type && quick.udpPayloadSize == query.edns?.udpPayloadSize)
                #expect(quick.isRecursionDesired == query.recursionDesired)
                #expect(quick.dnssecOK == query.edns?.dnssecOK ?? false)
            }
        }
        #expect(read > 1_000)
    }

    /// Short as a query, and long where each question is written out.
    private static func manyQuestions() throws -> [UInt8] {
        var query = DNSMessage(id: 9, query: DNSQuestion(try DomainName("web.service.consul"), .a)).encoded()
        for _ in 0..<600 { query += [0xC0, 12, 0, 1, 0, 1] }
        query.replaceSubrange(4..<6, with: [2, 0x59])
        return query
    }

    @Test func manyQuestionsDoNotMakeALongReply() throws {
        let bed = try DirectoryResponderTests.Bed()
        let reply = bed.responder.respond(to: try Self.manyQuestions(), over: .udp, mayForward: true).reply
        #expect(reply.count <= 512)
        #expect(try DNSMessage(decoding: reply).responseCode == .formatError)
    }

    @Test func unusualButRightQueriesAreAnswered() throws {
        let bed = try DirectoryResponderTests.Bed()
        var query = DNSMessage(id: 9, query: DNSQuestion(try DomainName("db.service.consul"), .a))
        // As a signature would be.
        query.additionals = [
            ResourceRecord(.root, timeToLive: 0, .other(type: RecordType(rawValue: 250), bytes: [1, 2, 3]))
        ]
        #expect(try bed.outcome(query).1?.answers.map(\.text) == ["A 10.0.1.2"])
        query.opcode = 5
        #expect(try bed.outcome(query).1?.responseCode == .notImplemented)
        #expect(try bed.ask("consul", .axfr).responseCode == .refused)
        #expect(try bed.ask("consul", edns: EDNS(udpPayloadSize: 512, version: 1)).responseCode == .badVersion)
        #expect(bed.responder.counts == .init(answered: 1, refused: 3, damaged: 0))
    }
}
