import HTTP
import Platform
import TestSupport
import Testing

@testable import Discovery

/// `/v1/agent/...` with the requests that Consul's clients send, and Consul's statuses and texts.
@Suite(.timeLimit(.minutes(15))) struct AgentAPITests {
    private static let web =
        #"{"ID":"web-1","Name":"web","Tags":["a"],"Port":80,"Meta":{"v":"1"},"Check":{"TTL":"60s"}}"#

    private static func run(
        allowsScripts: Bool = false, servers: Set<String> = ["n1"], _ body: (TestAgent) async throws -> Void
    ) async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.file("services"), allowsScripts: allowsScripts, servers: servers)
        try await body(agent)
        await agent.stop()
    }

    @Test func aServiceComesAndGoes() async throws {
        try await Self.run { agent in
            let answer = await agent.ask(.put, "service/register", Self.web)
            #expect(answer.status == 200 && answer.text.isEmpty)
            // It is in the catalog when the client hears of it.
            #expect(agent.instance("web-1")?.status == .critical)
            #expect(agent.instance("web-1")?.checks.last?.id == "service:web-1")
            let one = await agent.ask(.get, "service/web-1")
            let hash = try #require(one.response.headers["X-Consul-ContentHash"])
            #expect(one.text.contains("\"ContentHash\":\"\(hash)\"") && one.text.contains(#""Service":"web""#))
            let services = await agent.ask(.get, "services").text
            #expect(
                services.contains(#""web-1":{"Address":"","Datacenter":"dc1","EnableTagOverride":false,"ID":"web-1""#))
            // Tasks of the cluster register themselves.
            #expect(services.contains(#""shop.1.x""#))
            let filtered = await agent.ask(.get, "services?filter=%22a%22%20in%20Tags").text
            #expect(filtered.contains("web-1") && !filtered.contains("shop"))
            #expect(await agent.ask(.get, "services?filter=Nothing%20==%201").status == 400)
            await agent.ask(.put, "check/pass/service:web-1?note=well")
            #expect(agent.instance("web-1")?.status == .passing)
            let checks = await agent.ask(.get, "checks").text
            #expect(checks.contains(#""Output":"well""#) && checks.contains(#""Type":"ttl""#))
            #expect(await agent.ask(.put, "service/deregister/web-1").status == 200)
            #expect(agent.instance("web-1") == nil)
            let gone = await agent.ask(.put, "service/deregister/web-1")
            #expect(
                gone.status == 404
                    && gone.text
                        == "Unknown service ID \"web-1\". Ensure that the service ID is passed, not the service name."
            )
            #expect(await agent.ask(.put, "service/deregister/shop.1.x").status == 400)
        }
    }

    /// python-consul, the Go client and hand-written scripts spell members in ways of their own.
    @Test(arguments: [
        #"{"name":"web","check":{"http":"http://web.example/","interval":"10s","tls_skip_verify":true}}"#,
        #"{"Name":"web","Checks":[{"HTTP":"http://web.example/","Interval":10000000000,"TLSSkipVerify":true}],"Check":{}}"#,
        #"{"Name":"web","ID":null,"Tags":null,"Check":{"Http":"http://web.example/","Interval":"10s","tlsskipverify":true}}"#,
    ])
    func membersAreReadInAnySpelling(body: String) throws {
        let registration = try ServiceRegistration.request(Array(body.utf8), allowsCommands: false)
        #expect(registration.service == CatalogService(node: "", id: "web", name: "web"))
        let check = try #require(registration.checks.first)
        #expect(registration.checks.count == 1 && check.id == "service:web")
        #expect(check.skipsVerification && check.interval == .seconds(10) && check.kind == .http)
        // So it is read from disk again.
        #expect(try RequestJSON.peek(ServiceRegistration.self, into: JSON.encode(registration)) == registration)
    }

    @Test(arguments: [
        ("{", 400, "Request decode failed"), ("", 400, "Request decode failed"), ("{}", 400, "Missing service name"),
        (#"{"Name":"w","Port":"80"}"#, 400, "Request decode failed"),
        (#"{"Name":"w","Address":"0.0.0.0"}"#, 400, "Invalid service address"),
        (#"{"Name":"w","Port":70000}"#, 400, "Validation failed"),
        (#"{"Name":"w","Meta":{"a b":"c"}}"#, 400, "Invalid Service Meta"),
        (#"{"Name":"w","Check":{"HTTP":"http://a/"}}"#, 400, "Invalid check: Interval must be > 0"),
        (#"{"Name":"w","Check":{"Name":"c"}}"#, 400, "Invalid check: TTL must be > 0 for TTL checks"),
        (#"{"Name":"w","Check":{"TTL":"1m","Interval":"1s"}}"#, 400, "Invalid check: Interval and TTL cannot both"),
        (#"{"Name":"w","Check":{"TTL":"soon"}}"#, 400, "Request decode failed"),
        (#"{"Name":"w","Check":{"TTL":"1m","Status":"fine"}}"#, 400, "Status for checks must"),
        (#"{"Name":"w","Check":{"TCP":"nowhere","Interval":"1s"}}"#, 400, "Invalid check: 'nowhere' must be HOST:PORT"),
        (
            #"{"Name":"w","Check":{"Args":["true"],"Interval":"1s"}}"#, 400,
            // As the setting takes it.
            "Invalid check: Scripts are disabled on this agent; to allow checks that run commands, set 'enable-script-checks = on'"
        ),
        (
            #"{"Name":"w","Check":{"Args":["true"],"DockerContainerID":"db","Interval":"1s"}}"#, 400,
            "Invalid check: Scripts are disabled"
        ),
        (#"{"Name":"w","Connect":{"SidecarService":{}}}"#, 400, "Invalid Service Definition"),
        (#"{"ID":"shop.1.x","Name":"w"}"#, 400, "Service ID \"shop.1.x\" belongs to a task"),
    ])
    func invalidRegistrationIsRefusedWithReason(body: String, status: Int, text: String) async throws {
        try await Self.run { agent in
            let answer = await agent.ask(.put, "service/register", body)
            #expect(answer.status == status && answer.text.hasPrefix(text), "\(answer.text)")
            #expect(await agent.services.registry.services.isEmpty)
        }
    }

    @Test func damagedBodiesAreRefused() async throws {
        let corpus = [
            Self.web,
            #"{"Name":"w","Checks":[{"HTTP":"http://a/","Interval":"10s","Header":{"a":["b"]}},{"TCP":"a:1","Interval":1e9}]}"#,
            #"{"Name":"w","TaggedAddresses":{"lan":{"Address":"::1","Port":1}},"Weights":{"Passing":2},"Connect":{}}"#,
            #"{"Name":"w","Check":{"GRPC":"[::1]:9/s","Interval":"1m","TLSServerName":"x","DeregisterCriticalServiceAfter":"1h"}}"#,
        ].map { Array($0.utf8) }
        let spice = ["null", "{", "[", "-1", "1e999", "\u{301}", "\"\"", "18446744073709551616"].map { Array($0.utf8) }
        let mutator = Mutator(corpus, spice: spice + [[0xff], [0]], seed: 3)
        try await mutator.feed(atLeast: 4_000) { body, _ in
            do {
                let registration = try ServiceRegistration.request(body, allowsCommands: true)
                // What was taken can be kept and read again.
                let kept = try RequestJSON.peek(ServiceRegistration.self, into: JSON.encode(registration))
                #expect(kept == registration)
                return true
            } catch {
                #expect(HTTPError(describing: error).status == .badRequest, "\(error)")
                return false
            }
        }
    }

    @Test(arguments: [
        (HTTPMethod.put, "check/pass/none", 404, "Unknown check ID \"none\""),
        (.put, "check/pass/none", 404, "CheckID \"none\" does not have associated TTL"),
        (.put, "check/pass/alias", 404, "CheckID \"alias\" does not have associated TTL"),
        (.put, "check/deregister/none", 404, "Unknown check ID \"none\""),
        (.get, "check/pass/none", 405, "not allowed"), (.put, "services", 405, "not allowed"),
        (.get, "service/none", 404, "unknown service ID: none"), (.get, "nothing", 404, "Invalid URL path"),
        (.get, "services?ns=team", 400, "there are no namespaces here"),
        (.put, "maintenance", 400, "Missing value for enable"),
        (.put, "maintenance?enable=maybe", 400, "Invalid value for enable: \"maybe\""),
        (.put, "service/maintenance/?enable=true", 400, "Missing service ID"),
        (.put, "service/maintenance/none?enable=true", 404, "No service registered with ID \"none\""),
        (.put, "join/10.9.9.9", 501, "clusterctl join"), (.put, "join/10.0.0.2:8301", 200, ""),
        (.put, "leave", 501, "clusterctl leave"), (.put, "reload", 200, ""),
        (.get, "monitor?loglevel=loud", 400, "Unknown log level"),
    ])
    func otherRequestsHaveConsulsAnswers(method: HTTPMethod, path: String, status: Int, text: String) async throws {
        try await Self.run { agent in
            await agent.ask(.put, "check/register", #"{"Name":"alias","AliasNode":"host2"}"#)
            let answer = await agent.ask(method, path)
            #expect(answer.status == status, "\(answer.text)")
            #expect(text.isEmpty || answer.text.contains(text), "\(answer.text)")
        }
    }

    /// As Consul's agents do, and only there.
    @Test func theAddressOfAServiceIsTaggedByItsKind() async throws {
        try await Self.run { agent in
            func addresses(_ body: String) async -> [String: ServiceAddress]? {
                await agent.ask(.put, "service/register", #"{"Name":"web","Port":80,\#(body)}"#)
                return agent.instance("web")?.service.taggedAddresses
            }
            let own = ServiceAddress(address: "10.1.0.7", port: 80)
            let tagged = await addresses(#""Address":"10.1.0.7""#)
            #expect(tagged == ["lan_ipv4": own, "wan_ipv4": own])
            let given = #""Address":"10.1.0.7","TaggedAddresses":{"wan_ipv4":{"Address":"192.0.2.7","Port":8080}}"#
            #expect(
                await addresses(given) == [
                    "lan_ipv4": own, "wan_ipv4": ServiceAddress(address: "192.0.2.7", port: 8_080),
                ])
            let other = ServiceAddress(address: "fd00::7", port: 80)
            #expect(await addresses(#""Address":"fd00::7""#) == ["lan_ipv6": other, "wan_ipv6": other])
            #expect(await addresses(#""Address":"web.example""#) == [:])
            #expect(await addresses(#""Address":"""#) == [:])
        }
    }

    @Test func anotherMethodIsRefusedWithTheOneThatIsAllowed() async throws {
        let reads = [
            "self", "version", "members", "metrics", "monitor", "services", "checks", "service/web",
            "health/service/id/web", "health/service/name/web",
        ]
        let changes = [
            "reload", "leave", "maintenance", "service/register", "service/deregister/web", "service/maintenance/web",
            "check/register", "check/deregister/c", "check/pass/c", "check/warn/c", "check/fail/c", "check/update/c",
            "join/10.0.0.2", "force-leave/host2",
        ]
        try await Self.run { agent in
            for (paths, method, allowed) in [(reads, HTTPMethod.put, "GET"), (changes, .get, "PUT")] {
                for path in paths {
                    let answer = await agent.ask(method, path)
                    #expect(answer.status == 405, "\(path)")
                    #expect(answer.response.headers["Allow"] == "OPTIONS,\(allowed)", "\(path)")
                }
            }
        }
    }

    @Test func aCheckIsRegisteredAloneOrForAService() async throws {
        try await Self.run { agent in
            let orphan = await agent.ask(.put, "check/register", #"{"Name":"c","ServiceID":"web","TTL":"1m"}"#)
            #expect(orphan.status == 404 && orphan.text == "ServiceID \"web\" does not exist")
            await agent.ask(.put, "service/register", #"{"Name":"web"}"#)
            #expect(agent.instance("web")?.status == .passing)
            await agent.ask(.put, "check/register", #"{"Name":"c","ServiceID":"web","TTL":"1m"}"#)
            #expect(agent.instance("web")?.status == .critical)
            await agent.ask(.put, "check/update/c", #"{"status":"warning","output":"so so"}"#)
            #expect(agent.instance("web")?.status == .warning)
            let wrong = await agent.ask(.put, "check/update/c", #"{"Status":"green"}"#)
            #expect(wrong.status == 400 && wrong.text == "Invalid check status: 'green'")
            await agent.ask(.put, "check/deregister/c")
            #expect(agent.instance("web")?.checks.isEmpty == true)
            // One of the node takes all that is on it out of use.
            await agent.ask(.put, "check/register", #"{"Name":"disk","TTL":"1m"}"#)
            #expect(agent.instance("web")?.status == .critical)
        }
    }

    @Test func onlyWhereAskedToRegistrationRemovesOtherChecks() async throws {
        try await Self.run { agent in
            func checks() async -> [String] {
                await agent.services.registry.checks(of: CatalogName(exactly: "web")).map(\.definition.id)
            }
            let one = #"{"Name":"web","Check":{"CheckID":"one","TTL":"1m"}}"#
            await agent.ask(.put, "service/register", #"{"Name":"web","Check":{"CheckID":"two","TTL":"1m"}}"#)
            await agent.ask(.put, "service/register", one)
            #expect(await checks() == ["one", "two"])
            await agent.ask(.put, "service/register?replace-existing-checks=false", one)
            #expect(await checks() == ["one", "two"])
            await agent.ask(.put, "service/register?replace-existing-checks", one)
            #expect(await checks() == ["one"])
            #expect(agent.instance("web")?.checks.count == 1)
        }
    }

    /// Row "Same service and check registered again".
    @Test func registeringAgainWakesNobody() async throws {
        try await Self.run { agent in
            await agent.ask(.put, "service/register", Self.web)
            await agent.ask(.put, "check/pass/service:web-1?note=fine")
            let index = agent.catalog.current.index(of: .service("web"))
            await agent.ask(.put, "service/register", Self.web)
            await agent.ask(.put, "check/pass/service:web-1?note=fine")
            #expect(agent.catalog.current.index(of: .service("web")) == index)
            #expect(agent.instance("web-1")?.status == .passing)
        }
    }

    @Test func maintenanceTakesAServiceOrTheNodeOutOfUse() async throws {
        try await Self.run { agent in
            await agent.ask(.put, "service/register", #"{"Name":"web"}"#)
            #expect(await agent.ask(.get, "health/service/name/web?format=text").text == "passing")
            await agent.ask(.put, "service/maintenance/web?enable=true&reason=new%20disk")
            #expect(agent.instance("web")?.status == .critical)
            let check = try #require(agent.instance("web")?.checks.last)
            #expect(check.id == "_service_maintenance:web" && check.notes == "new disk")
            let health = await agent.ask(.get, "health/service/id/web?format=text")
            #expect(health.status == 503 && health.text == "maintenance")
            // It is no check of the client's.
            await agent.ask(.put, "service/register?replace-existing-checks", #"{"Name":"web"}"#)
            #expect(agent.instance("web")?.status == .critical)
            await agent.ask(.put, "service/maintenance/web?enable=false")
            #expect(agent.instance("web")?.status == .passing)
            await agent.ask(.put, "maintenance?enable=1")
            #expect(agent.instance("web")?.status == .critical && agent.instance("shop.1.x")?.status == .critical)
            await agent.ask(.put, "maintenance?enable=0")
            #expect(agent.instance("web")?.status == .passing)
        }
    }

    @Test func healthIsAStatusForLoadBalancers() async throws {
        try await Self.run { agent in
            for number in 1...2 {
                await agent.ask(
                    .put, "service/register",
                    #"{"ID":"web-\#(number)","Name":"web","Check":{"TTL":"1m","Status":"passing"}}"#)
            }
            #expect(await agent.ask(.get, "health/service/name/web").status == 200)
            await agent.ask(.put, "check/warn/service:web-2")
            let worst = await agent.ask(.get, "health/service/name/Web")
            #expect(worst.status == 429 && worst.text.hasPrefix(#"[{"AggregatedStatus":"passing","Checks":[{"#))
            #expect(worst.response.headers["X-Consul-Reason"] == "warning")
            await agent.ask(.put, "check/fail/service:web-1")
            #expect(await agent.ask(.get, "health/service/name/web").status == 503)
            #expect(await agent.ask(.get, "health/service/id/web-2").status == 429)
            #expect(await agent.ask(.get, "health/service/id/shop.1.x").status == 200)
            let none = await agent.ask(.get, "health/service/id/none")
            #expect(none.status == 404 && none.text == #"{"AggregatedStatus":"critical","Checks":null,"Service":null}"#)
            #expect(none.response.headers["X-Consul-Reason"] == "ServiceId none not found")
            #expect(await agent.ask(.get, "health/service/name/none").text == "[]")
        }
    }

    /// From these tags `consul members` makes its column Type.
    @Test func managersAreServersAndWorkersAreClients() async throws {
        struct Member: Decodable {
            var name: String
            var tags: [String: String]

            enum CodingKeys: String, CodingKey {
                case name = "Name"
                case tags = "Tags"
            }
        }
        func roles(_ agent: TestAgent, _ query: String) async throws -> [String: String] {
            let answer = await agent.ask(.get, "members" + query)
            let members = try HTTPJSON.decode([Member].self, from: Array(answer.text.utf8))
            #expect(members.allSatisfy { $0.tags["dc"] == "dc1" })
            return Dictionary(uniqueKeysWithValues: members.map { ($0.name, $0.tags["role"] ?? "") })
        }
        try await Self.run(servers: ["n2"]) { agent in
            let all = try await roles(agent, "")
            #expect(all == ["host1": "node", "host2": "consul"])
            let servers = try await roles(agent, "?filter=Tags.role+==+consul")
            #expect(servers == ["host2": "consul"])
            // Only servers know those of other datacenters.
            let others = try await roles(agent, "?wan=1")
            #expect(others.isEmpty)
            #expect(await agent.ask(.get, "self").text.contains(#""Server":false"#))
        }
        try await Self.run { agent in
            let all = try await roles(agent, "")
            #expect(all == ["host1": "consul", "host2": "node"])
            let others = try await roles(agent, "?wan=1")
            #expect(others == ["host1.dc1": "consul"])
        }
    }

    @Test func theNodeAndItsFellowsIntroduceThemselves() async throws {
        try await Self.run { agent in
            let own = await agent.ask(.get, "self").text
            #expect(own.contains(#""Datacenter":"dc1""#) && own.contains(#""NodeName":"host1""#))
            #expect(own.contains(#""Server":true"#) && own.contains(#""Meta":{"rack":"a"}"#))
            let members = await agent.ask(.get, "members").text
            #expect(members.contains(#""Addr":"10.0.0.1""#) && members.contains(#""Name":"host2","Port":2377,"#))
            #expect(members.contains(#""Status":1"#) && members.contains(#""Status":4"#))
            #expect(await agent.ask(.get, "self?pretty").text.hasPrefix("{\n    \"Config\": {"))
            Metrics.shared.counter("agent_test_total", "For this test.", labels: ["a": "b\"c"]).increment()
            let metrics = await agent.ask(.get, "metrics").text
            #expect(
                metrics.contains(#"{"Count":1,"Labels":{"a":"b\"c"},"Name":"agent_test_total","Sum":1}"#))
            #expect(await agent.ask(.get, "metrics?format=prometheus").text.contains("# TYPE agent_test_total counter"))
        }
    }
}
