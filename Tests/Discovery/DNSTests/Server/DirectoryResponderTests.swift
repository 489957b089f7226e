import Platform
import TestSupport
import Testing

@testable import DNS

/// The rows are those of scenarios.md, DNS.
struct DirectoryResponderTests {
    /// A responder and the directory behind it.
    final class Bed {
        let directory: TableDirectory
        var responder: DirectoryResponder

        init(
            _ directory: TableDirectory = .example(), udpLimit: UInt16 = 4_096,
            change: (inout DNSServerSettings) -> Void = { _ in }
        ) throws {
            var settings = DNSServerSettings()
            change(&settings)
            self.directory = directory
            responder = DirectoryResponder(
                try DirectoryZone(settings, directory: directory), udpLimit: udpLimit, seed: 7)
        }

        func outcome(
            _ query: DNSMessage, over transport: QueryResponder.Transport = .udp, mayForward: Bool = true
        ) throws -> (DirectoryResponder.Outcome, DNSMessage?) {
            responder.refresh()
            let bytes = query.encoded()
            let (outcome, reply) = responder.respond(to: bytes, over: transport, mayForward: mayForward)
            if transport == .udp {
                #expect(reply.count <= Int(min(4_096, max(512, query.edns?.udpPayloadSize ?? 0))))
            }
            let message = reply.isEmpty ? nil : try DNSMessage(decoding: reply)
            if let message {
                #expect(message.id == query.id && message.isResponse && (message.edns == nil) == (query.edns == nil))
                #expect(message.questions.map(\.name.wire) == query.questions.map(\.name.wire))
            }
            return (outcome, message)
        }

        /// The reply, which must be one.
        func ask(
            _ name: String, _ type: RecordType = .a, over transport: QueryResponder.Transport = .udp,
            edns: EDNS? = nil
        ) throws -> DNSMessage {
            let query = DNSMessage(id: 77, query: DNSQuestion(try DomainName(name), type), edns: edns)
            return try #require(try outcome(query, over: transport).1, "\(name) \(type)")
        }

        /// The answers as text, sorted.
        func answers(_ name: String, _ type: RecordType = .a) throws -> [String] {
            let reply = try ask(name, type)
            #expect(reply.responseCode == .noError && reply.isAuthoritative && !reply.isTruncated)
            return reply.answers.map(\.text).sorted()
        }
    }

    @Test(arguments: [
        ("web.service.consul", ["A 192.0.2.1", "A 192.0.2.2"]),
        ("web.service.dc1.consul", ["A 192.0.2.1", "A 192.0.2.2"]),
        ("web.service.dc1.dc.consul", ["A 192.0.2.1", "A 192.0.2.2"]), ("host1.node.dc1.dc.consul", ["A 192.0.2.1"]),
        ("v1.web.service.consul", ["A 192.0.2.1", "A 192.0.2.2"]), ("v2.beta.web.service.consul", ["A 192.0.2.2"]),
        ("_web._v1.service.consul", ["A 192.0.2.1", "A 192.0.2.2"]),
        ("_web._tcp.service.consul", ["A 192.0.2.1", "A 192.0.2.2"]), ("db.service.consul", ["A 10.0.1.2"]),
        ("host1.node.consul", ["A 192.0.2.1"]), ("host1.node.dc1.consul", ["A 192.0.2.1"]),
        ("0a000102.addr.dc1.consul", ["A 10.0.1.2"]), ("ns.consul", ["A 127.0.0.1"]),
    ])
    func addressesAreFoundByEveryFormOfAName(name: String, expected: [String]) throws {
        let bed = try Bed()
        #expect(try bed.answers(name) == expected)
        #expect(try bed.answers(name) == expected, "from what is kept")
    }

    /// Most answers are made in a short way, which must give the same bytes.
    @Test(arguments: [RecordType.a, .aaaa])
    func plainAnswersAreThoseOfTheLongWay(type: RecordType) throws {
        var settings = DNSServerSettings()
        settings.serviceTimeToLive = 7
        let directory = TableDirectory.example()
        directory.change { content in
            content.services["six"] = [([], DirectoryEntry(node: "host6", nodeAddress: "2001:db8::6"))]
        }
        let zone = try DirectoryZone(settings, directory: directory)
        var random = Seeded(7)
        var count = 0
        for service in ["web", "db", "six", "none", "_web", "v1.web"] {
            for center in ["", ".dc1"] {
                let question = DNSQuestion(try DomainName("\(service).service\(center).consul"), type)
                guard let plain = question.name.wire.withUnsafeBytes({ zone.packedAddresses(of: $0, type) }) else {
                    continue
                }
                let answer = try #require(zone.answer(question.name, type, using: &random))
                #expect(plain == PackedAnswer.pack(answer, to: question), "\(question.name) \(type)")
                count += 1
            }
        }
        #expect(count > 0)
    }

    @Test func anInstanceMayHaveAnAddressOfEachKind() throws {
        let bed = try Bed()
        bed.directory.change { content in
            content.services["both"] = [
                ([], DirectoryEntry(node: "host1", nodeAddress: "192.0.2.1", otherAddress: "2001:db8::1"))
            ]
        }
        #expect(try bed.answers("both.service.consul") == ["A 192.0.2.1"])
        #expect(try bed.answers("both.service.consul", .aaaa) == ["AAAA 2001:db8::1"])
    }

    @Test func otherTypesAreAnswered() throws {
        let bed = try Bed()
        #expect(try bed.answers("host6.node.consul", .aaaa) == ["AAAA 2001:db8::6"])
        #expect(try bed.answers("20010db8000000000000000000000006.addr.consul", .aaaa) == ["AAAA 2001:db8::6"])
        #expect(
            try bed.answers("_web._tcp.service.consul", .srv) == [
                "SRV 1 1 8081 host2.node.dc1.consul", "SRV 1 10 8080 Host1.node.dc1.consul",
            ])
        #expect(try bed.answers("host1.node.consul", .txt) == ["TXT plain", "TXT rack=a7"])
        #expect(try bed.answers("consul", .ns) == ["NS ns.consul"])
        #expect(try bed.answers("consul", .soa) == ["SOA ns.consul hostmaster.consul 1"])
        #expect(try bed.answers("mail.service.consul", .cname) == ["CNAME mx.example.com"])
        #expect(
            try bed.answers("web.service.consul", .any) == [
                "A 192.0.2.1", "A 192.0.2.2", "SRV 1 1 8081 host2.node.dc1.consul",
                "SRV 1 10 8080 Host1.node.dc1.consul",
            ])
    }

    /// Row 1: NODATA and NXDOMAIN.
    @Test func onlyANameWithoutAnythingDoesNotExist() throws {
        let bed = try Bed()
        let known = [
            ("web.service.consul", RecordType.aaaa), ("web.service.consul", .mx), ("down.service.consul", .a),
            ("consul", .a), ("service.consul", .a), ("dc1.consul", .a), ("node.dc1.consul", .aaaa),
            ("dc.consul", .a), ("dc1.dc.consul", .a),
            ("_tcp.service.consul", .a), ("host1.node.consul", .srv), ("0a000102.addr.consul", .aaaa),
            ("1.2.0.192.in-addr.arpa", .a),
        ]
        for (name, type) in known {
            let reply = try bed.ask(name, type)
            #expect(reply.responseCode == .noError && reply.answers.isEmpty, "\(name)")
            #expect(reply.authorities.map(\.type) == [.soa], "\(name)")
        }
        for name in [
            "nosuch.service.consul", "v9.web.service.consul", "nosuch.node.consul", "web.consul", "dc2.consul",
            "web.service.dc2.consul", "web.service.dc2.dc.consul", "12.addr.consul", "a.ns.consul",
            "_a._b._c.service.consul",
        ] {
            let reply = try bed.ask(name)
            #expect(
                reply.responseCode == .noSuchName && reply.authorities.map(\.name.description) == ["consul"], "\(name)")
        }
    }

    /// Row 2: letter case, also in answers that are kept.
    @Test func letterCaseDoesNotMatter() throws {
        let bed = try Bed { $0.datacenter = "DC1" }
        for name in ["WeB.Service.Consul", "web.service.consul", "V1.WEB.service.Dc1.CONSUL", "HOST1.Node.Consul"] {
            #expect(try bed.answers(name).contains("A 192.0.2.1"), "\(name)")
        }
    }

    /// Row 3: nine instances over UDP, and more than fit.
    @Test func answersThatDoNotFitAreCutAndMarked() throws {
        for count in [9, 30] {
            let directory = TableDirectory { $0.services["web"] = Self.instances(count) }
            let bed = try Bed(directory)
            let plain = try bed.ask("web.service.consul", .srv)
            let whole = try bed.ask("web.service.consul", .srv, over: .tcp)
            #expect(plain.isTruncated == (count > 9) && plain.answers.count >= 9)
            #expect(plain.answers.allSatisfy { whole.answers.contains($0) })
            #expect(whole.answers.count == count && whole.additionals.count == count && !whole.isTruncated)
            let large = try bed.ask("web.service.consul", .srv, edns: EDNS(udpPayloadSize: 4_096))
            #expect(large.answers.count == count && large.additionals.count == count)
        }
    }

    /// Row 4: more than a message can hold.
    @Test(arguments: [RecordType.a, .srv])
    func fiveThousandInstancesFillAWholeMessage(type: RecordType) throws {
        let bed = try Bed(TableDirectory { $0.services["web"] = Self.instances(5_000) })
        let query = DNSMessage(id: 1, query: DNSQuestion(try DomainName("web.service.consul"), type))
        bed.responder.refresh()
        let (_, reply) = bed.responder.respond(to: query.encoded(), over: .tcp, mayForward: false)
        #expect(reply.count <= 65_535 && reply.count > 65_400)
        let message = try DNSMessage(decoding: reply)
        #expect(message.isTruncated && Set(message.answers).count == message.answers.count)
    }

    /// Row 5: the target of an SRV record leads to the service's address.
    @Test func targetsOfServicesResolve() throws {
        let bed = try Bed()
        let reply = try bed.ask("db.service.consul", .srv)
        #expect(reply.answers.map(\.text) == ["SRV 1 1 5432 0a000102.addr.dc1.consul"])
        #expect(reply.additionals.map(\.text) == ["A 10.0.1.2"])
        #expect(reply.additionals.map(\.name.description) == ["0a000102.addr.dc1.consul"])
        #expect(try bed.answers("0a000102.addr.dc1.consul") == ["A 10.0.1.2"])
        let nodes = try bed.ask("web.service.consul", .srv)
        #expect(Set(nodes.additionals.map(\.text)) == ["A 192.0.2.1", "A 192.0.2.2"])
        for address in nodes.additionals { #expect(try bed.answers(address.name.description) == [address.text]) }
    }

    /// Row 6: host names of services.
    @Test func hostNamesBecomeOneAlias() throws {
        let bed = try Bed()
        #expect(
            try bed.ask("alias.service.consul").answers.map(\.text) == [
                "CNAME second.service.consul", "CNAME DB.service.dc1.consul", "A 10.0.1.2",
            ])
        let query = DNSMessage(id: 3, query: DNSQuestion(try DomainName("mail.service.consul"), .a))
        let (outcome, reply) = try bed.outcome(query)
        guard case .alias(_, let target) = outcome else {
            Issue.record("\(outcome)")
            return
        }
        #expect(try target == DomainName("mx.example.com") && reply?.answers.map(\.text) == ["CNAME mx.example.com"])
        #expect(try bed.ask("ring.service.consul").responseCode == .serverFailure)
        #expect(try bed.answers("mail.service.consul", .srv) == ["SRV 1 1 25 mx.example.com"])

        bed.directory.change { content in
            let other = DirectoryEntry(node: "host1", address: "mx2.example.com", nodeAddress: "192.0.2.1")
            content.services["mail"]?.append(([], other))
        }
        var seen: Set<String> = []
        for _ in 0..<50 { seen.formUnion(try bed.answers("mail.service.consul", .cname)) }
        #expect(seen == ["CNAME mx.example.com", "CNAME mx2.example.com"])
        for _ in 0..<10 { #expect(try bed.ask("mail.service.consul").answers.count == 1) }
        // An address cannot stand beside an alias.
        bed.directory.change { $0.services["mail"]?.append(([], DirectoryEntry(node: "a", nodeAddress: "192.0.2.9"))) }
        #expect(try bed.answers("mail.service.consul") == ["A 192.0.2.9"])
    }

    /// Row 7: names of addresses.
    @Test func knownAddressesHaveNamesAndOthersAreForwarded() throws {
        let bed = try Bed()
        #expect(try bed.answers("1.2.0.192.in-addr.arpa", .ptr) == ["PTR Host1.node.dc1.consul"])
        let reverse6 = "6" + String(repeating: ".0", count: 23) + ".8.b.d.0.1.0.0.2.IP6.arpa"
        #expect(try bed.answers(reverse6, .ptr) == ["PTR host6.node.dc1.consul", "PTR six.service.consul"])
        for name in ["9.9.9.9.in-addr.arpa", "example.com", "consul.example.com", "notconsul", "."] {
            var query = DNSMessage(id: 1, query: DNSQuestion(try DomainName(name), .ptr))
            #expect(try bed.outcome(query).0 == .forward, "\(name)")
            let refused = try bed.outcome(query, mayForward: false).1
            #expect(refused?.responseCode == .refused && refused?.recursionAvailable == false)
            query.recursionDesired = false
            #expect(try bed.outcome(query).1?.responseCode == .refused)
        }
    }

    /// Row 10: an address that left is not answered again, whatever was kept.
    @Test func changesShowInTheNextAnswer() throws {
        let bed = try Bed()
        #expect(try bed.answers("web.service.consul") == ["A 192.0.2.1", "A 192.0.2.2"])
        bed.directory.change { content in
            let web = content.services["web"]?.remove(at: 0)
            content.services["other"] = web.map { [$0] }
        }
        #expect(try bed.answers("web.service.consul") == ["A 192.0.2.2"])
        #expect(try bed.answers("other.service.consul") == ["A 192.0.2.1"])
        bed.directory.change { $0.services["web"] = nil }
        #expect(try bed.ask("web.service.consul").responseCode == .noSuchName)
    }

    /// Row 11: asked for before it exists.
    @Test func negativeAnswersMayNotBeCached() throws {
        let bed = try Bed()
        for _ in 0..<5 {
            let reply = try bed.ask("new.service.consul")
            #expect(reply.responseCode == .noSuchName)
            guard case .soa(let authority) = try #require(reply.authorities.first).data else {
                Issue.record("expected .soa")
                return
            }
            #expect(reply.authorities[0].timeToLive == 0 && authority.minimum == 0)
        }
        bed.directory.change { $0.services["new"] = [([], DirectoryEntry(node: "a", nodeAddress: "192.0.2.7"))] }
        #expect(try bed.answers("new.service.consul") == ["A 192.0.2.7"])
    }

    /// Row 14: the worst state of the checks decides.
    @Test func unhealthyInstancesAreLeftOut() throws {
        let all = try Bed()
        #expect(try all.answers("web.service.consul") == ["A 192.0.2.1", "A 192.0.2.2"])
        let passing = try Bed { $0.onlyPassing = true }
        #expect(try passing.answers("web.service.consul") == ["A 192.0.2.1"])
        all.directory.change { content in
            for index in 0..<3 { content.services["web"]?[index].entry.health = .critical }
        }
        #expect(try all.answers("web.service.consul") == [])
    }

    @Test func settingsDecideTimesAndDomain() throws {
        let bed = try Bed { settings in
            settings.domain = "Cluster.Example."
            settings.datacenter = "berlin"
            (settings.serviceTimeToLive, settings.nodeTimeToLive) = (5, 30)
        }
        let service = try bed.ask("web.service.berlin.cluster.example", .srv)
        #expect(
            service.answers.allSatisfy { $0.timeToLive == 5 } && service.additionals.allSatisfy { $0.timeToLive == 5 })
        #expect(service.answers[0].text.hasSuffix(".node.berlin.cluster.example"))
        #expect(try bed.ask("host1.node.cluster.example").answers.map(\.timeToLive) == [30])
        #expect(throws: DNSFormatError.self) { _ = try Bed { $0.domain = "" } }
    }

    @Test func theOrderIsRandom() throws {
        let bed = try Bed(TableDirectory { $0.services["web"] = Self.instances(4) })
        var firsts: [String: Int] = [:]
        for _ in 0..<400 { firsts[try bed.ask("web.service.consul").answers[0].text, default: 0] += 1 }
        #expect(firsts.count == 4 && firsts.values.allSatisfy { $0 > 60 })
    }

    @Test(arguments: [
        ("front.query.consul", RecordType.a, "A 10.0.0.1"), ("Front.Query.dc1.consul", .a, "A 10.0.0.1"),
        ("_front._tcp.query.consul", .srv, "SRV 1 1 80 n0.node.dc1.consul"),
        ("v1.front.query.consul", .a, "A 10.0.0.1"), ("_v1.front._tcp.query.consul", .a, "A 10.0.0.1"),
    ])
    func theNearestInstancesOfAQueryComeFirst(name: String, type: RecordType, nearest: String) throws {
        let choice = DirectoryChoice(
            entries: Self.instances(4).map(\.entry), nearest: 1, timeToLive: name.hasPrefix("front") ? 30 : nil)
        let bed = try Bed(TableDirectory { $0.queries = ["front": { _ in choice }, "v1.front": { _ in choice }] })
        var seconds: Set<String> = []
        for _ in 0..<200 {
            let answers = try bed.ask(name, type).answers
            #expect(answers.count == 4 && answers[0].text == nearest)
            #expect(answers.allSatisfy { $0.timeToLive == (name.hasPrefix("front") ? 30 : 0) })
            seconds.insert(answers[1].text)
        }
        #expect(seconds.count == 3)
    }

    /// Nothing is kept of an answer that the next client may get otherwise.
    @Test func aQueryKnowsItsClient() throws {
        let bed = try Bed(
            TableDirectory { content in
                content.queries["near"] = { client in
                    DirectoryChoice(entries: client.map { [DirectoryEntry(node: "n", nodeAddress: "\($0)")] } ?? [])
                }
            })
        let query = DNSMessage(id: 1, query: DNSQuestion(try DomainName("near.query.consul"), .a)).encoded()
        for address in ["192.0.2.7", "192.0.2.8"] {
            let client = try #require(HostAddress(address))
            let (_, reply) = bed.responder.respond(to: query, over: .udp, mayForward: false, from: client)
            #expect(try DNSMessage(decoding: reply).answers.map(\.text) == ["A \(address)"])
        }
        for name in ["near.query.consul", "query.consul", "_tcp.query.consul"] {
            let reply = try bed.ask(name)
            #expect(reply.responseCode == .noError && reply.answers.isEmpty, "\(name)")
        }
        #expect(try bed.ask("none.query.consul").responseCode == .noSuchName)
    }

    static func instances(_ count: Int) -> [(tags: [String], entry: DirectoryEntry)] {
        (0..<count).map { number in
            let address = IPv4Address(10, 0, 0, 1).advanced(by: number).description
            return ([], DirectoryEntry(node: "n\(number)", nodeAddress: address, port: 80))
        }
    }
}

extension ResourceRecord {
    /// Type and data as `dig` writes them, without what no test looks at.
    var text: String {
        switch data {
        case .a(let address): "A \(address)"
        case .aaaa(let address): "AAAA \(address)"
        case .cname(let name): "CNAME \(name)"
        case .ns(let name): "NS \(name)"
        case .ptr(let name): "PTR \(name)"
        case .srv(let priority, let weight, let port, let target): "SRV \(priority) \(weight) \(port) \(target)"
        case .soa(let data): "SOA \(data.primary) \(data.mailbox) \(data.serial)"
        case .txt(let strings): "TXT \(strings.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "|"))"
        default: "\(type)"
        }
    }
}
