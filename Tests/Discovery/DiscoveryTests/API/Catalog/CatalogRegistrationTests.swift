import HTTP
import Testing

@testable import Discovery

@Suite struct CatalogRegistrationTests {
    /// As `consul.catalog.register` of Python sends it, and as others spell it.
    @Test func aServiceIsRegisteredWithItsNodeAndCheck() async throws {
        let desk = try CatalogDesk()
        let body = """
            {"Node":"db1","Address":"192.0.2.5","NodeMeta":{"external":"yes"},
             "service":{"service":"pg","tags":["main"],"port":5432,"weights":{"Passing":5}},
             "Check":{"CheckID":"pg","Name":"PostgreSQL","Status":"passing","ServiceID":"pg"},
             "Checks":[{"Name":"disk"}],"Unknown":{"a":1}}
            """
        let answer = try await desk.ask(.put, "/v1/catalog/register", body)
        #expect(answer.text == "true" && answer.status == 200)
        let instance = try #require(desk.keeper.current.instances(of: "pg").first)
        #expect(instance.node.meta == ["external": "yes"] && instance.address == "192.0.2.5")
        #expect(instance.service.id == "pg" && instance.service.port == 5432 && instance.service.weights.passing == 5)
        #expect(instance.checks.map(\.id) == ["disk", "pg"] && instance.status == .critical)
        // The node stays as it is where the client says so; otherwise it is what the client says.
        let more = #"{"Node":"db1","Service":{"Service":"ssh"},"SkipNodeUpdate":true}"#
        #expect(try await desk.ask(.put, "/v1/catalog/register", more).status == 200)
        #expect(desk.keeper.current.node(named: "db1")?.meta == ["external": "yes"])
        #expect(desk.keeper.current.instances(onNode: "db1").map(\.service.id) == ["pg", "ssh"])
        _ = try await desk.ask(.put, "/v1/catalog/register", #"{"Node":"db1","Address":"192.0.2.6"}"#)
        #expect(desk.keeper.current.node(named: "db1") == CatalogNode(name: "db1", address: "192.0.2.6"))
    }

    @Test func deregisteredEntriesDisappear() async throws {
        let desk = try CatalogDesk()
        desk.fill()
        for (body, what) in [
            (#"{"Node":"host2","CheckID":"http"}"#, "/v1/health/node/host2"),
            (#"{"Node":"host2","ServiceID":"web-2"}"#, "/v1/catalog/service/web?filter=Node+==+host2"),
            (#"{"Node":"host2"}"#, "/v1/catalog/nodes?filter=Node+==+host2"),
        ] {
            #expect(try await desk.ask(.get, what).text != "[]", "\(what)")
            #expect(try await desk.ask(.put, "/v1/catalog/deregister", body).text == "true")
            #expect(try await desk.ask(.get, what).text == "[]", "\(what)")
        }
        #expect(try await desk.ask(.get, "/v1/catalog/service/web").text != "[]")
    }

    /// Both calls name it in their body; `dc` in the query is checked for all calls.
    @Test func anotherDatacenterIsRefused() async throws {
        let desk = try CatalogDesk()
        desk.fill()
        let nodes = desk.keeper.current.nodes
        for (call, body) in [
            ("register", #"{"Datacenter":"dc2","Node":"db1","Address":"192.0.2.5"}"#),
            ("deregister", #"{"Datacenter":"dc2","Node":"host2"}"#),
        ] {
            let answer = try await desk.ask(.put, "/v1/catalog/\(call)", body)
            #expect(answer.status == 500 && answer.text.hasPrefix("No path to datacenter 'dc2'"), "\(call)")
        }
        #expect(desk.keeper.current.nodes == nodes)
        let same = #"{"Datacenter":"DC1","Node":"db1","Address":"192.0.2.5"}"#
        #expect(try await desk.ask(.put, "/v1/catalog/register", same).status == 200)
    }

    @Test(arguments: [
        "{}", #"{"Node":"a"}"#, #"{"Node":"a\u0000b","Address":"x"}"#, #"{"Node":"a","Address":"x","Service":{}}"#,
        #"{"Node":"a","Address":"x","Service":{"Service":"s","Port":70000}}"#,
        #"{"Node":"a","Address":"x","Service":{"Service":"s","Kind":"connect-proxy"}}"#,
        #"{"Node":"a","Address":"x","Service":{"Service":"s","Address":"0.0.0.0"}}"#,
        #"{"Node":"a","Address":"x","Service":{"Service":"s","Weights":{"Passing":0}}}"#,
        #"{"Node":"a","Address":"x","Check":{}}"#, #"{"Node":"a","Address":"x","Check":{"Name":"c","Status":"fine"}}"#,
        #"{"Node":"a","Address":"x","Check":{"Name":"c","Node":"b"}}"#,
        #"{"Node":"a","Address":"x","Check":{"Name":"c","ServiceID":"none"}}"#,
    ])
    func invalidRegistrationIsRefused(body: String) async throws {
        let desk = try CatalogDesk()
        #expect(try await desk.ask(.put, "/v1/catalog/register", body).status == 500)
        #expect(desk.keeper.current.nodes.isEmpty)
        for call in ["register", "deregister"] {
            #expect(try await desk.ask(.put, "/v1/catalog/\(call)", "{").status == 400, "this is no JSON")
        }
    }
}
