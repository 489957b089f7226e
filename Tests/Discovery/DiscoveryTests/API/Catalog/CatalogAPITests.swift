import HTTP
import Platform
import TestSupport
import Testing

@testable import Discovery

@Suite struct CatalogAPITests {
    private static let first = """
        {"ID":"n1","Node":"host1","Address":"10.0.0.1","Datacenter":"dc1","TaggedAddresses":{"lan":"10.0.0.1"},\
        "Meta":{"rack":"a"},"CreateIndex":1,"ModifyIndex":1}
        """
    private static let second = """
        {"ID":"","Node":"host2","Address":"10.0.0.2","Datacenter":"dc1","TaggedAddresses":null,"Meta":null,\
        "CreateIndex":1,"ModifyIndex":1}
        """
    private static let common = """
        "Weights":{"Passing":1,"Warning":1},"EnableTagOverride":false,\
        "Proxy":{"Mode":"","MeshGateway":{},"Expose":{}},"Connect":{},"CreateIndex":1,"ModifyIndex":1}
        """
    private static let web = """
        {"ID":"web-2","Service":"web","Tags":[],"Address":"","Meta":null,"Port":8080,\(common)
        """
    private static let check = """
        {"Node":"host2","CheckID":"http","Name":"HTTP","Status":"warning","Notes":"n","Output":"slow \\"x\\"",\
        "ServiceID":"web-2","ServiceName":"web","ServiceTags":[],"Type":"http","Interval":"","Timeout":"",\
        "ExposedPort":0,"Definition":{},"CreateIndex":1,"ModifyIndex":1}
        """

    /// As Consul's clients read it: names, order and `null` included.
    @Test(arguments: [
        ("/v1/catalog/datacenters", #"["dc1"]"#), ("/v1/catalog/nodes", "[\(first),\(second)]"),
        ("/v1/catalog/services", #"{"web":["blue"]}"#), ("/v1/catalog/service/none", "[]"),
        (
            "/v1/catalog/service/web?tag=blue",
            """
            [{"ID":"n1","Node":"host1","Address":"10.0.0.1","Datacenter":"dc1","TaggedAddresses":{"lan":"10.0.0.1"},\
            "NodeMeta":{"rack":"a"},"ServiceKind":"","ServiceID":"web-1","ServiceName":"web","ServiceTags":["blue"],\
            "ServiceAddress":"10.1.0.7","ServiceTaggedAddresses":{"lan":{"Address":"10.1.0.7","Port":80}},\
            "ServiceWeights":{"Passing":1,"Warning":1},"ServiceMeta":{"version":"2"},"ServicePort":8080,\
            "ServiceSocketPath":"","ServiceEnableTagOverride":false,\
            "ServiceProxy":{"Mode":"","MeshGateway":{},"Expose":{}},"ServiceConnect":{},"CreateIndex":1,"ModifyIndex":1}]
            """
        ), ("/v1/catalog/node/host2", #"{"Node":\#(second),"Services":{"web-2":\#(web)}}"#),
        ("/v1/catalog/node/none", "null"), ("/v1/catalog/node-services/none", #"{"Node":null,"Services":[]}"#),
        ("/v1/catalog/node-services/HOST2", #"{"Node":\#(second),"Services":[\#(web)]}"#),
        ("/v1/catalog/connect/web", "[]"), ("/v1/health/connect/web", "[]"), ("/v1/health/ingress/web", "[]"),
        ("/v1/health/node/host2", "[\(check)]"), ("/v1/health/checks/web", "[\(check)]"),
        ("/v1/health/state/warning", "[\(check)]"), ("/v1/health/state/critical", "[]"),
        ("/v1/health/state/unknown", "[]"),
        (
            "/v1/health/service/web?near=_agent&filter=Checks.Status+==+warning",
            #"[{"Node":\#(second),"Service":\#(web),"Checks":[\#(check)]}]"#
        ),
    ])
    func answersHaveConsulsShapes(target: String, expected: String) async throws {
        let desk = try CatalogDesk()
        desk.fill()
        let answer = try await desk.ask(.get, target)
        #expect(answer.text == expected)
        #expect(answer.status == 200 && answer.index == 1)
        #expect(answer.response.headers["X-Consul-KnownLeader"] == "true")
        #expect(answer.response.headers["X-Consul-LastContact"] == "12")
        #expect(answer.response.headers["Content-Type"] == "application/json")
    }

    @Test(arguments: [
        ("web", ["host1", "host2"]), ("WEB?passing", ["host1"]), ("web?passing=false", ["host1", "host2"]),
        ("web?passing=1", ["host1"]), ("web?tag=BLUE", ["host1"]), ("web?tag=blue&tag=red", []),
        ("web?near=_agent", ["host2", "host1"]), ("web?near=host1", ["host1", "host2"]),
        ("web?node-meta=rack:a", ["host1"]), ("web?node-meta=rack:b", []), ("web?node-meta=rack", []),
        (#"web?filter="blue"+in+Service.Tags+and+Node.Meta.rack+==+a"#, ["host1"]),
    ])
    func instancesAreChosen(target: String, expected: [String]) async throws {
        let desk = try CatalogDesk()
        desk.fill()
        let nodes = try await desk.nodes("/v1/health/service/\(target)")
        // A check names its node as well.
        var distinct: [String] = []
        for node in nodes where !distinct.contains(node) { distinct.append(node) }
        #expect(distinct == expected)
    }

    @Test(arguments: [
        ("/v1/catalog/services?node-meta=rack:a", #"{"web":["blue"]}"#),
        ("/v1/catalog/services?node-meta=rack:b", "{}"), ("/v1/catalog/services?filter=ServicePort+!=+8080", "{}"),
        ("/v1/catalog/services?filter=Node+==+host2", #"{"web":[]}"#),
    ])
    func servicesAreChosenByTheirInstances(target: String, expected: String) async throws {
        let desk = try CatalogDesk()
        desk.fill()
        #expect(try await desk.ask(.get, target).text == expected)
    }

    @Test(arguments: [
        ("/v1/catalog/service/", 400, "Missing service name"), ("/v1/health/state/fine", 400, "Invalid check state"),
        ("/v1/health/service/web?passing=maybe", 400, "Invalid value for ?passing"),
        ("/v1/health/service/web?filter=Service.Port", 400, "the filter is invalid"),
        ("/v1/health/service/web?filter=Color+==+red", 400, "Selector 'Color' is not valid"),
        ("/v1/catalog/nodes?dc=other", 500, "No path to datacenter 'other'"),
        ("/v1/health/service/web?peer=other", 400, "there are no peerings here"),
        ("/v1/catalog/other", 404, "Invalid URL"),
        ("/v1/catalog/nodes?cached&consistent", 400, "conflicting semantics"),
        ("/v1/catalog/register", 405, "method GET is not allowed here"),
    ])
    func mistakesAreNamed(target: String, status: Int, message: String) async throws {
        let answer = try await CatalogDesk().ask(.get, target)
        #expect(answer.status == status && answer.text.contains(message), "\(answer.text)")
        #expect(answer.response.headers["X-Consul-Index"] == "1")
    }

    @Test(arguments: ["/v1/catalog/node/", "/v1/catalog/node-services/", "/v1/health/node/"])
    func aNodeIsFoundByItsIDToo(path: String) async throws {
        let desk = try CatalogDesk()
        desk.fill()
        let answer = try await desk.ask(.get, path + "n1")
        #expect(answer.text.contains("\"host1\"") && answer.index == 1)
        #expect(try await desk.ask(.get, path + "HOST1").text == answer.text)
    }

    @Test func cachedAnswersSaySo() async throws {
        let answer = try await CatalogDesk().ask(.get, "/v1/catalog/nodes?cached")
        #expect(answer.response.headers["X-Cache"] == "HIT" && answer.response.headers["Age"] == "0")
        #expect(try await CatalogDesk().ask(.get, "/v1/catalog/nodes").response.headers["X-Cache"] == nil)
    }

    /// scenarios.md, Catalog, 4; What scrapers and proxies expect, 8 and 9.
    @Test func aBlockingReadEndsWithAChangeOfItsService() async throws {
        let desk = try CatalogDesk()
        desk.fill()
        #expect(try await desk.ask(.get, "/v1/health/service/other").index >= 1)
        let waiting = Task { try await desk.ask(.get, "/v1/health/service/web?index=1&wait=60s&passing") }
        try await eventually { desk.keeper.waiting == 1 }
        for number in 0..<100 {
            desk.apply([.put(.service(CatalogService(node: "host1", id: "o\(number)", name: "other-\(number)")))])
        }
        #expect(desk.keeper.waiting == 1)
        desk.apply([.put(.check(CatalogCheck(node: "host1", id: "serfHealth", name: "Serf", status: .critical)))])
        let answer = try await waiting.value
        #expect(answer.text == "[]" && answer.index == 102)
    }

    /// As where a node joins another cluster: nothing is answered from the former one.
    @Test func anotherCatalogOfTheSameRevisionIsAnsweredAnew() async throws {
        let desk = try CatalogDesk()
        desk.fill()
        #expect(try await desk.ask(.get, "/v1/catalog/service/web").text.contains("10.0.0.2"))
        var other = Catalog()
        other.apply(
            [
                .put(.node(CatalogNode(name: "host9", address: "10.0.0.9"))),
                .put(.service(CatalogService(node: "host9", id: "web-9", name: "web"))),
            ], at: desk.keeper.current.revision)
        desk.keeper.replace(by: other)
        let answer = try await desk.ask(.get, "/v1/catalog/service/web")
        #expect(answer.text.contains("10.0.0.9") && !answer.text.contains("10.0.0.2"))
    }

    @Test func aBlockingReadEndsWithItsTime() async throws {
        let clock = HandClock()
        let desk = try CatalogDesk(clock)
        desk.fill()
        // On the loop, so that its time is set once that has settled.
        let answer = Task(executorPreference: desk.loop) {
            try await desk.ask(.get, "/v1/catalog/nodes?index=1&wait=16s").index
        }
        try await eventually { desk.keeper.waiting == 1 }
        try await desk.loop.settle()
        clock.advance(by: .milliseconds(15_999))
        try await desk.loop.settle()
        #expect(desk.keeper.waiting == 1)
        // A wait may take a sixteenth longer, and a moment more.
        clock.advance(by: .seconds(2))
        #expect(try await answer.value == 1)
    }

    /// Longer answers are made on threads of their own, and are the same.
    @Test func manyInstancesAreAnsweredWhole() async throws {
        let desk = try CatalogDesk()
        desk.apply([.put(.node(CatalogNode(name: "host1", address: "10.0.0.1")))])
        desk.apply(
            (1...3_000).map { .put(.service(CatalogService(node: "host1", id: "web-\($0)", name: "web", port: $0))) })
        let answer = try await desk.ask(.get, "/v1/catalog/service/web")
        #expect(answer.text.split(separator: "\"ServiceID\"").count == 3_001)
        #expect(try await desk.ask(.get, "/v1/catalog/service/web").text == answer.text)
    }
}
