import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Discovery

/// Tokens for single services, nodes, prepared queries and sessions.
@Suite(.timeLimit(.minutes(15))) struct CatalogRightsTests {
    private static func rights(_ rules: String, isAnonymous: Bool = false) throws -> CatalogRights {
        let request = HTTPRequest(.get, "/v1/catalog/nodes")
        let policy = try ConsulRules.policy(of: rules)
        return try #require(CatalogRights(policy, for: request, isAnonymous: isAnonymous))
    }

    private static func isFiltered(_ answer: Answer) -> Bool {
        answer.response.headers["X-Consul-Results-Filtered-By-ACLs"] == "true"
    }

    @Test func readsLeaveOutWhatTheTokenMayNotRead() async throws {
        let desk = try CatalogDesk()
        desk.fill()
        desk.apply([.put(.service(CatalogService(node: "host1", id: "db", name: "db")))])
        let text = #"service "web" { policy = "read" } node "host1" { policy = "read" }"#
        let rights = try Self.rights(text)
        for (path, shown) in [
            ("catalog/services", #"{"web":["blue"]}"#), ("health/service/db", "[]"), ("health/state/warning", "[]"),
            ("catalog/node/host2", "null"),
        ] {
            let answer = try await desk.ask(.get, "/v1/" + path, within: rights)
            #expect(answer.text == shown && Self.isFiltered(answer), "\(path): \(answer.text)")
            // The same question by another client.
            let whole = try await desk.ask(.get, "/v1/" + path)
            #expect(whole.text != shown && !Self.isFiltered(whole), "\(path): \(whole.text)")
        }
        for path in ["catalog/nodes", "catalog/service/web", "health/service/web", "health/targets"] {
            let answer = try await desk.ask(.get, "/v1/" + path, within: rights)
            #expect(Self.isFiltered(answer) && !answer.text.contains("10.0.0.2"), "\(path): \(answer.text)")
            #expect(answer.text.contains("host1"), "\(path): \(answer.text)")
        }
        let own = try await desk.ask(.get, "/v1/health/node/host1", within: rights)
        #expect(own.text.contains("serfHealth") && !Self.isFiltered(own))
        // Who shows no token is not told that there is more.
        let anonymous = try await desk.ask(
            .get, "/v1/catalog/services", within: try Self.rights(text, isAnonymous: true))
        #expect(anonymous.text == #"{"web":["blue"]}"# && !Self.isFiltered(anonymous))
    }

    @Test func aTokenRegistersItsOwnServiceInTheCatalog() async throws {
        let desk = try CatalogDesk()
        desk.fill()
        let rights = try Self.rights(#"service "api" { policy = "write" }"#)
        func change(_ verb: String, _ members: String) async throws -> Int {
            try await desk.ask(.put, "/v1/catalog/" + verb, #"{"Node":"host1",\#(members)}"#, within: rights).status
        }
        let address = #""Address":"10.0.0.1""#
        #expect(try await change("register", address + #","Service":{"Service":"api"}"#) == 200)
        #expect(desk.keeper.current.instance(onNode: "host1", id: "api") != nil)
        // Its node, which it has to repeat, stays as it was.
        #expect(desk.keeper.current.node(named: "host1")?.meta == ["rack": "a"])
        for refused in [
            address + #","Service":{"Service":"web"}"#, address + #","Service":{"ID":"web-1","Service":"api"}"#,
            #""Address":"10.0.0.9","Service":{"Service":"api"}"#, address + #","Check":{"Name":"disk"}"#,
            address + #","Check":{"Name":"http","ServiceID":"web-1"}"#,
        ] {
            #expect(try await change("register", refused) == 403, "\(refused)")
        }
        #expect(try await change("deregister", #""ServiceID":"web-1""#) == 403)
        #expect(try await change("deregister", #""CheckID":"serfHealth""#) == 403)
        #expect(try await change("deregister", #""Datacenter":"dc1""#) == 403)
        #expect(try await change("deregister", #""ServiceID":"api""#) == 200)
        #expect(desk.keeper.current.instances(onNode: "host1").map(\.service.id) == ["web-1"])
    }

    @Test func aTokenRegistersItsOwnServiceAtTheNode() async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.file("services"))
        let rights = try Self.rights(#"service "web" { policy = "write" } node_prefix "" { policy = "read" }"#)
        let web = #"{"ID":"web-1","Name":"web","Check":{"TTL":"60s"}}"#
        #expect(await agent.ask(.put, "service/register", web, within: rights).status == 200)
        #expect(await agent.ask(.put, "check/pass/service:web-1", within: rights).status == 200)
        #expect(await agent.ask(.put, "service/register", #"{"Name":"db","Check":{"TTL":"60s"}}"#).status == 200)
        for (path, body) in [
            ("service/register", #"{"Name":"db"}"#), ("service/register", #"{"ID":"db","Name":"web"}"#),
            ("service/register", #"{"Name":"web","Check":{"CheckID":"service:db","TTL":"60s"}}"#),
            ("service/deregister/db", ""), ("service/maintenance/db?enable=true", ""), ("check/pass/service:db", ""),
            ("check/deregister/service:db", ""), ("check/register", #"{"Name":"disk","TTL":"60s"}"#),
            ("check/register", #"{"Name":"more","ServiceID":"db","TTL":"60s"}"#), ("maintenance?enable=true", ""),
        ] {
            let answer = await agent.ask(.put, path, body, within: rights)
            #expect(answer.status == 403, "\(path) \(body): \(answer.text)")
        }
        let services = await agent.ask(.get, "services", within: rights)
        #expect(Self.isFiltered(services) && services.text.contains("web-1") && !services.text.contains("db"))
        #expect(!(await agent.ask(.get, "checks", within: rights).text.contains("service:db")))
        #expect(await agent.ask(.get, "service/db", within: rights).status == 403)
        #expect(await agent.ask(.get, "self", within: rights).status == 403)
        #expect(await agent.ask(.get, "members", within: rights).text.contains("host1"))
        // Clients register anew where a service is not known.
        #expect(await agent.ask(.put, "service/deregister/none", within: rights).status == 404)
        #expect(await agent.ask(.put, "service/deregister/web-1", within: rights).status == 200)
        await agent.stop()
    }

    @Test func sessionsAndQueriesBelongToTheirNames() async throws {
        let member = try await CatalogMember()
        try await member.lone.put(makeNode("id2", "host2"))
        let rights = try Self.rights(
            #"session "host1" { policy = "write" } query_prefix "web" { policy = "write" }"#)
        func id(_ answer: Answer) -> String {
            #expect(answer.status == 200, "\(answer.text)")
            return String(answer.text.dropFirst(#"{"ID":""#.count).dropLast(2))
        }
        func session(_ node: String) -> String { #"{"Node":"\#(node)","NodeChecks":[]}"# }
        let own = id(try await member.ask(.put, "/v1/session/create", session("host1"), within: rights))
        #expect(try await member.ask(.put, "/v1/session/create", session("host2"), within: rights).status == 403)
        let other = id(try await member.ask(.put, "/v1/session/create", session("host2")))
        #expect(try await member.ask(.put, "/v1/session/destroy/" + other, within: rights).status == 403)
        #expect(try await member.ask(.put, "/v1/session/renew/" + other, within: rights).status == 403)
        let sessions = try await member.ask(.get, "/v1/session/list", within: rights)
        #expect(sessions.text.contains(own) && !sessions.text.contains(other) && Self.isFiltered(sessions))
        #expect(try await member.ask(.get, "/v1/session/info/" + other, within: rights).text == "[]")
        #expect(try await member.ask(.put, "/v1/session/destroy/" + own, within: rights).text == "true")

        func query(_ name: String) -> String { #"{"Name":"\#(name)","Service":{"Service":"web"}}"# }
        let front = id(try await member.ask(.post, "/v1/query", query("web-front"), within: rights))
        #expect(try await member.ask(.post, "/v1/query", query("db"), within: rights).status == 403)
        let foreign = id(try await member.ask(.post, "/v1/query", query("db")))
        #expect(try await member.ask(.put, "/v1/query/" + foreign, query("web-db"), within: rights).status == 403)
        #expect(try await member.ask(.put, "/v1/query/" + front, query("db2"), within: rights).status == 403)
        #expect(try await member.ask(.delete, "/v1/query/" + foreign, within: rights).status == 403)
        #expect(try await member.ask(.get, "/v1/query/" + foreign, within: rights).status == 403)
        let queries = try await member.ask(.get, "/v1/query", within: rights)
        #expect(queries.text.contains(front) && !queries.text.contains(foreign) && Self.isFiltered(queries))
        #expect(try await member.ask(.delete, "/v1/query/" + front, within: rights).status == 200)
    }

    @Test func listsOfKeysLeaveOutWhatTheTokenMayNotRead() async throws {
        let member = try await CatalogMember()
        for key in ["bank/pin", "motd", "motd2", "shop/a"] { _ = try await member.ask(.put, "/v1/kv/" + key, "1") }
        let policy = try ConsulRules.policy(
            of: #"key_prefix "shop/" { policy = "write" } key "motd" { policy = "read" }"#)
        func rights(_ method: HTTPMethod, _ path: String) -> CatalogRights? {
            CatalogRights(policy, for: HTTPRequest(method, "/v1/kv/" + path), isAnonymous: false)
        }
        let listing = try #require(rights(.get, "?keys"))
        let names = try await member.ask(.get, "/v1/kv/?keys&separator=/", within: listing)
        #expect(names.text == #"["motd","shop/"]"# && Self.isFiltered(names))
        for path in ["/v1/kv/?recurse", "/v1/kv/?recurse&index=1"] {
            #expect(try await member.ask(.get, path).text.contains("bank"))
            let entries = try await member.ask(.get, path, within: listing)
            #expect(entries.text.contains("shop/a") && !entries.text.contains("bank") && Self.isFiltered(entries))
        }
        #expect(try await member.ask(.get, "/v1/kv/bank?recurse", within: listing).status == 404)
        #expect(rights(.get, "bank/pin") == nil && rights(.get, "?recurse&watch") == nil)
        #expect(rights(.delete, "?recurse") == nil && rights(.put, "bank/pin?keys") == nil)
    }

    /// Metrics, keys and events have no names that a rule could give.
    @Test func rulesWithNamesMatterOnlyForCallsAboutNames() throws {
        let policy = try ConsulRules.policy(of: #"service "web" { policy = "write" }"#)
        for path in ["agent/metrics", "kv/a", "event/list", "operator/raft/configuration", "snapshot", "txn"] {
            #expect(CatalogRights(policy, for: HTTPRequest(.get, "/v1/" + path), isAnonymous: false) == nil, "\(path)")
        }
        let whole = AccessPolicy(rules: [.init(kind: .key, access: .write)])
        #expect(CatalogRights(whole, for: HTTPRequest(.get, "/v1/catalog/nodes"), isAnonymous: false) == nil)
    }
}
