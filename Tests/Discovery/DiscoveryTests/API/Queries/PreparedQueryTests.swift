import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Discovery
@testable import Store

/// `/v1/query` of a leader.
@Suite(.timeLimit(.minutes(15))) struct PreparedQueryTests {
    /// `web` on three nodes: healthy as `a`, with a warning as `b`, and critical as `c`.
    private static func member() async throws -> CatalogMember {
        let member = try await CatalogMember()
        for (number, id, status, tags, meta) in [
            (1, "a", "passing", #""v1","Blue""#, "live"), (2, "b", "warning", #""v1""#, "test"),
            (3, "c", "critical", #""old""#, "live"),
        ] {
            let answer = try await member.ask(
                .put, "/v1/catalog/register",
                #"{"Node":"ext\#(number)","Address":"10.0.0.1\#(number)","NodeMeta":{"rack":"r\#(number)"},"#
                    + #""Service":{"ID":"\#(id)","Service":"web","Tags":[\#(tags)],"Meta":{"env":"\#(meta)"}},"#
                    + #""Check":{"CheckID":"load-\#(id)","Status":"\#(status)","ServiceID":"\#(id)"}}"#)
            #expect(answer.status == 200, "\(answer.text)")
        }
        return member
    }

    /// Saves a query, and gives its ID.
    private static func save(_ body: String, on member: CatalogMember) async throws -> String {
        let made = try await member.ask(.post, "/v1/query", body)
        #expect(made.status == 200, "\(body): \(made.text)")
        return String(made.text.dropFirst(#"{"ID":""#.count).dropLast(2))
    }

    /// The IDs of the instances in an answer.
    private static func found(_ answer: Answer) -> [String] {
        #expect(answer.status == 200, "\(answer.text)")
        return answer.text.split(separator: #""Service":{"ID":""#).dropFirst().map { String($0.prefix { $0 != "\"" }) }
    }

    @Test func aQueryIsReadChangedAndRemoved() async throws {
        let member = try await CatalogMember()
        let id = try await Self.save(
            #"{"Name":"front","Service":{"Service":"web","Tags":["v1","!old"],"Near":"_agent"},"DNS":{"TTL":"10s"}}"#,
            on: member)
        let read = try await member.ask(.get, "/v1/query/\(id)")
        #expect(read.text.hasPrefix(#"[{"ID":"\#(id)","Name":"front","Session":"","Token":"","Template":{"Type":"","#))
        #expect(read.text.contains(#""Near":"_agent","Tags":["v1","!old"],"NodeMeta":{},"ServiceMeta":{}"#))
        #expect(try await member.ask(.get, "/v1/query").text == read.text)
        let created = try #require(read.text.firstMatch(of: #/"CreateIndex":\d+/#)).output

        // What clients read, they can write back.
        let changed = String(read.text.dropFirst().dropLast().replacing(#""front""#, with: #""back""#))
        let answer = try await member.ask(.put, "/v1/query/\(id)", changed)
        #expect(answer.status == 200 && answer.text.isEmpty, "\(answer.text)")
        let again = try await member.ask(.get, "/v1/query/\(id)")
        #expect(again.text.contains(#""Name":"back""#) && again.text.contains(created) && again.index > read.index)

        let taken = try await member.ask(.post, "/v1/query", #"{"Name":"BACK","Service":{"Service":"web"}}"#)
        #expect(taken.status == 500 && taken.text.contains("aliases an existing query name"))
        #expect(try await member.ask(.delete, "/v1/query/\(id)").status == 200)
        #expect(try await member.ask(.get, "/v1/query").text == "[]")
        for verb in ["", "/execute", "/explain"] {
            #expect(try await member.ask(.get, "/v1/query/\(id)\(verb)").status == 404, "\(verb)")
        }
        let missing = try await member.ask(.delete, "/v1/query/\(id)")
        #expect(missing.status == 500 && missing.text.hasPrefix("Cannot modify non-existent prepared query"))
    }

    @Test func instancesAreChosen() async throws {
        let member = try await Self.member()
        let rows: [(String, Set<String>)] = [
            ("", ["a", "b"]), (#","OnlyPassing":true"#, ["a"]), (#","Tags":["V1"]"#, ["a", "b"]),
            (#","OnlyPassing":true,"IgnoreCheckIDs":["load-b","load-c"]"#, ["a", "b", "c"]),
            (#","Tags":["v1","!blue"]"#, ["b"]), (#","Tags":["!v1"]"#, []), (#","NodeMeta":{"rack":"r2"}"#, ["b"]),
            (#","ServiceMeta":{"env":"live"}"#, ["a"]), (#","ServiceMeta":{"none":""}"#, []),
        ]
        for (number, (choice, expected)) in rows.enumerated() {
            _ = try await Self.save(#"{"Name":"q\#(number)","Service":{"Service":"web"\#(choice)}}"#, on: member)
            let answer = try await member.ask(.get, "/v1/query/q\(number)/execute")
            #expect(Set(Self.found(answer)) == expected, "\(choice)")
            #expect(answer.text.hasPrefix(#"{"Service":"web","Nodes":["#))
            #expect(answer.text.hasSuffix(#""DNS":{"TTL":""},"Datacenter":"dc1","Failovers":0}"#))
        }
    }

    @Test func nearInstancesComeFirst() async throws {
        let member = try await Self.member()
        func first(_ request: HTTPRequest) async throws -> String? {
            let response = await DiscoveryAPI(cluster: member).respond(to: request)
            let text = String(decoding: try await response.body.collect(upTo: 1 << 20), as: UTF8.self)
            return Self.found(Answer(response: response, text: text)).first
        }
        for (name, near) in [("named", "ext2"), ("agent", "_agent"), ("ip", "_ip")] {
            _ = try await Self.save(
                #"{"Name":"\#(name)","Service":{"Service":"web","Near":"\#(near)"}}"#, on: member)
        }
        var byAddress = HTTPRequest(.get, "/v1/query/ip/execute")
        byAddress.peer.address = .ipv4(IPv4Address(10, 0, 0, 12), 40_000)
        // As a worker hands it on.
        let onward = try await DiscoveryAPI.completed(HTTPRequest(.get, "/v1/query/agent/execute"), node: "ext2")
        // By chance, each would be right half of the time.
        for _ in 0..<20 {
            #expect(try await first(HTTPRequest(.get, "/v1/query/named/execute")) == "b")
            #expect(try await first(HTTPRequest(.get, "/v1/query/named/execute?near=ext1")) == "a")
            #expect(try await first(byAddress) == "b")
            #expect(try await first(onward) == "b")
        }
        #expect(Self.found(try await member.ask(.get, "/v1/query/named/execute?limit=1")) == ["b"])
    }

    @Test func templatesAnswerNamesThatBeginSo() async throws {
        let member = try await Self.member()
        let id = try await Self.save(
            #"{"Name":"geo-","Template":{"Type":"name_prefix_match","Regexp":"^geo-(.*?)-([^\\-]+?)$","#
                + #""RemoveEmptyTags":true},"Service":{"Service":"${match(1)}","Tags":["${ match(2) }","${match(9)}"],"#
                + #""NodeMeta":{"all":"${name.full}/${name.prefix}/${name.suffix}/$${x}"}}}"#, on: member)
        let explained = try await member.ask(.get, "/v1/query/GEO-my-web-v1/explain")
        #expect(explained.text.hasPrefix(#"{"Query":{"ID":"\#(id)","#), "\(explained.text)")
        // The pattern minds the case of letters, the name does not.
        #expect(explained.text.contains(#""Service":{"Service":"","#))
        let other = try await member.ask(.get, "/v1/query/geo-my-web-v1/explain").text
        #expect(other.contains(#""Service":{"Service":"my-web","#) && other.contains(#""Tags":["v1"]"#), "\(other)")
        #expect(other.contains(#"{"all":"geo-my-web-v1/geo-/my-web-v1/${x}"}"#), "\(other)")
        #expect(try await member.ask(.get, "/v1/query/\(id)/execute").status == 500)

        // The longest name counts, and the whole name before all others.
        let template = #""Template":{"Type":"name_prefix_match"},"Service":{"Service":"${name.suffix}"}"#
        _ = try await Self.save(#"{"Name":"",\#(template)}"#, on: member)
        _ = try await Self.save(#"{"Name":"geo-web","Service":{"Service":"web","OnlyPassing":true}}"#, on: member)
        #expect(Set(Self.found(try await member.ask(.get, "/v1/query/web/execute"))) == ["a", "b"])
        #expect(Self.found(try await member.ask(.get, "/v1/query/geo-web/execute")) == ["a"])
        let second = try await member.ask(.post, "/v1/query", #"{\#(template)}"#)
        #expect(second.status == 500 && second.text.contains("empty name"))
    }

    @Test(arguments: [
        (#"{"ID":"mine","Name":"q","Service":{"Service":"web"}}"#, 500, "ID must be empty"),
        ("{}", 500, "Must provide a Service name"), (#"{"Service":{"Service":"web"}}"#, 500, "bound to a session"),
        (#"{"Name":"q","Service":{"Service":"web","Failover":{"NearestN":3}}}"#, 501, "there is one datacenter"),
        (#"{"Name":"q","Service":{"Service":"web","Failover":{"Datacenters":["dc2"]}}}"#, 501, "one datacenter"),
        (#"{"Name":"q","Service":{"Service":"web","Failover":{"Targets":[{"Peer":"p"}]}}}"#, 501, "one datacenter"),
        (#"{"Name":"q","Service":{"Service":"web","Connect":true}}"#, 501, "Service.Connect"),
        (#"{"Name":"q","Service":{"Service":"web"},"DNS":{"TTL":"soon"}}"#, 500, "Bad DNS TTL"),
        (#"{"Name":"q","Service":{"Service":"web"},"Session":"none"}"#, 500, "invalid session"),
        (#"{"Name":"q","Service":{"Service":"web"},"Token":"<hidden>"}"#, 500, "redacted"),
        (#"{"Name":"q","Service":{"Service":"web"},"Token":"mt-a-b"}"#, 403, "ACL not found"),
        (#"{"Template":{"Type":"other"},"Service":{"Service":"web"}}"#, 500, "Bad Template.Type"),
        (#"{"Template":{"Type":"name_prefix_match"},"Service":{"Service":"${name}"}}"#, 500, "bad format '${name}'"),
        (#"{"Template":{"Type":"name_prefix_match"},"Service":{"Service":"${name.full"}}"#, 500, "bad format"),
        (#"{"Template":{"Type":"name_prefix_match","Regexp":"("},"Service":{"Service":"x"}}"#, 500, "invalid"),
    ])
    func whatCannotBeSavedIsRefused(body: String, status: Int, reason: String) async throws {
        let member = try LoneMember()
        let answer = try await member.ask(.post, "/v1/query", body)
        #expect(answer.status == status && answer.text.contains(reason), "\(answer.text)")
        #expect(member.store.snapshot.count(PreparedQuery.self) == 0)
    }

    /// By a client, or by itself.
    @Test(arguments: [true, false]) func aQueryEndsWithItsSession(isDestroyed: Bool) async throws {
        let member = try await CatalogMember()
        let session = try await member.session()
        let id = try await Self.save(#"{"Session":"\#(session)","Service":{"Service":"web"}}"#, on: member)
        _ = try await Self.save(#"{"Name":"stays","Service":{"Service":"web"}}"#, on: member)
        try await member.sessions.endDue()
        #expect(member.store.snapshot.has(PreparedQuery.self, id))
        if isDestroyed {
            #expect(try await member.ask(.put, "/v1/session/destroy/\(session)").status == 200)
        } else {
            _ = try await member.lone.propose(SessionCommand.destroy([session]).encoded)
            try await member.sessions.endDue()
        }
        #expect(member.store.snapshot.all(PreparedQuery.self).map(\.queryName) == ["stays"])
    }

    @Test func aQueryHasTheRightsOfItsToken() async throws {
        let member = try await Self.member()
        for (id, kind) in [("reader", AccessPolicy.Kind.catalog), ("other", .key)] {
            try await member.lone.put(
                AccessToken(
                    id: id, createdAt: .init(seconds: 1), name: id, hash: AccessToken.hash(of: "secret"),
                    policy: AccessPolicy(rules: [.init(kind: kind, access: .read)])))
            _ = try await Self.save(
                #"{"Name":"\#(id)","Token":"mt-\#(id)-secret","Service":{"Service":"web"}}"#, on: member)
        }
        _ = try await Self.save(#"{"Name":"plain","Service":{"Service":"web"}}"#, on: member)
        #expect(!(try await member.ask(.get, "/v1/query").text.contains("secret")))
        let catalog = try #require(member.catalog)
        func isOpen(_ name: String) -> Bool { catalog.isOpenToAll(HTTPRequest(.get, "/v1/query/\(name)/execute")) }
        #expect(isOpen("reader") && !isOpen("other") && !isOpen("plain") && !isOpen("none"))
        #expect(!catalog.isOpenToAll(HTTPRequest(.get, "/v1/query/reader/explain")))
        #expect(try await member.ask(.get, "/v1/query/reader/execute").status == 200)
        #expect(try await member.ask(.get, "/v1/query/other/execute").status == 403)
        try await member.store.update(through: member.lone, at: .init(seconds: 3)) {
            $0.delete(AccessToken.self, "reader")
        }
        try await eventually { !isOpen("reader") }
        #expect(try await member.ask(.get, "/v1/query/reader/execute").status == 403)
    }

    @Test func theTokenOfAQueryNeedsOnlyItsService() async throws {
        let member = try await Self.member()
        let rules = #"service "web" { policy = "read" }"#
        for (id, text) in [("web", rules + #" node_prefix "" { policy = "read" }"#), ("nodeless", rules)] {
            let policy = try ConsulRules.policy(of: text)
            let hash = AccessToken.hash(of: "secret")
            try await member.lone.put(
                AccessToken(id: id, createdAt: .init(seconds: 1), name: id, hash: hash, policy: policy))
        }
        for (name, token, service) in [("a", "web", "web"), ("b", "web", "db"), ("c", "nodeless", "web")] {
            _ = try await Self.save(
                #"{"Name":"\#(name)","Token":"mt-\#(token)-secret","Service":{"Service":"\#(service)"}}"#, on: member)
            #expect(try await member.ask(.get, "/v1/query/\(name)/execute").status == (name == "a" ? 200 : 403))
        }
    }
}
