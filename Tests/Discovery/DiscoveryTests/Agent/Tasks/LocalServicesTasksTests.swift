import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Discovery

/// What tasks register at their node.
@Suite(.timeLimit(.minutes(15))) struct LocalServicesTasksTests {
    /// Each task has the host name `self`, which leads to the loopback address of one namespace.
    private final class Sandboxes: TaskSandboxes {
        let exited = Mutex<Set<String>>([])
        let namespace: NetworkNamespace

        init(_ namespace: NetworkNamespace = .open("/nonexistent")) { self.namespace = namespace }

        func isRunning(task id: String) async -> Bool { exited.withLock { !$0.contains(id) } }

        func target(_ host: String, inTask id: String) async throws -> SandboxTarget? {
            ["self", "127.0.0.1"].contains(host) ? SandboxTarget(namespace: namespace, address: "127.0.0.1") : nil
        }
    }

    private static let api: String = #"{"Name":"shop-api","ID":"api","Port":80,"Check":{"TTL":"1h"}}"#

    @Test func replicasOnOneNodeUseTheSameIDsAndSeeOnlyTheirOwn() async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.path, sandboxes: Sandboxes())
        let first = try CatalogRights(testing: discoveryTask("t1"))
        let second = try CatalogRights(testing: discoveryTask("t2"))
        await agent.ask(.put, "service/register", #"{"Name":"billing","Check":{"TTL":"1h"}}"#)
        for task in [first, second] {
            #expect(await agent.ask(.put, "service/register", Self.api, within: task).status == 200)
        }
        #expect(await agent.ask(.put, "check/pass/service:api", within: first).status == 200)
        #expect(await agent.ask(.get, "health/service/id/api", within: first).status == 200)
        #expect(await agent.ask(.get, "health/service/name/shop-api", within: second).status == 503)
        for path in ["services", "checks", "service/api"] {
            let text: String = await agent.ask(.get, path, within: first).text
            #expect(
                text.contains(#""api""#) && !text.contains("@task") && !text.contains("billing")
                    && !text.contains("shop.1"), "\(text)")
        }
        for path in [
            "service/deregister/billing", "service/deregister/api@task-t1", "check/fail/service:api@task-t1",
            "check/pass/service:billing",
        ] {
            #expect(await agent.ask(.put, path, within: second).status == 404, "\(path)")
        }
        #expect(await agent.ask(.put, "maintenance?enable=true", within: first).status == 403)
        #expect(await agent.ask(.get, "members", within: first).status == 403)
        let own = await agent.ask(.get, "self", within: first)
        #expect(own.status == 200 && !own.text.contains("rack"))
        #expect(await agent.ask(.put, "service/deregister/api", within: second).status == 200)
        #expect(agent.instance("api@task-t2") == nil)
        #expect(agent.instance("api@task-t1")?.service.address == "10.1.0.1")
        await agent.stop()
    }

    @Test func registrationSurvivesARestartOfTheDaemonAndEndsWithItsTask() async throws {
        let folder = try TemporaryDirectory("agent")
        let sandboxes = Sandboxes()
        let clock = HandClock()
        var agent = try await TestAgent(folder.path, clock: clock, sandboxes: sandboxes)
        for id in ["t1", "t2"] {
            let task = try CatalogRights(testing: discoveryTask(id))
            await agent.ask(.put, "service/register", Self.api, within: task)
            await agent.ask(.put, "check/pass/service:api", within: task)
        }
        let before: CatalogService = try #require(agent.instance("api@task-t1")?.service)
        #expect(before.networks == InstanceNetworks([NetworkAddress(networkID: "n", address: "10.1.0.1")], port: 80))
        await agent.stop()
        sandboxes.exited.withLock { _ = $0.insert("t2") }

        agent = try await TestAgent(folder.path, clock: clock, sandboxes: sandboxes)
        try await eventually { await agent.status(of: "service:api@task-t2") == nil }
        try await eventually { agent.instance("api@task-t1")?.status == .passing }
        #expect(agent.instance("api@task-t1")?.service == before)
        sandboxes.exited.withLock { _ = $0.insert("t1") }
        try await eventually {
            clock.advance(by: .seconds(1))
            return agent.instance("api@task-t1") == nil
        }
        await agent.stop()
    }

    @Test func checksOfAnythingButTheTaskAreRefused() async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.path, allowsScripts: true, sandboxes: Sandboxes())
        let task = try CatalogRights(testing: discoveryTask("t1"))
        await agent.ask(.put, "service/register", Self.api, within: task)
        let checks: [String] = [
            #""Args":["true"],"Interval":"1h""#, #""Args":["true"],"DockerContainerID":"db","Interval":"1h""#,
            #""ID":"_node_maintenance","Args":["true"],"Interval":"1h""#, #""AliasService":"shop.1.x""#,
            #""HTTP":"http://db/","Interval":"1h""#, #""TCP":"db:1","Interval":"1h""#,
            #""UDP":"db:1","Interval":"1h""#, #""GRPC":"db:1/a","Interval":"1h""#,
        ]
        for check in checks {
            let alone: String = #"{"Name":"c","ServiceID":"api",\#(check)}"#
            #expect(await agent.ask(.put, "check/register", alone, within: task).status == 403, "\(check)")
            let within: String = #"{"Name":"shop-api","Check":{\#(check)}}"#
            #expect(await agent.ask(.put, "service/register", within, within: task).status == 403, "\(check)")
        }
        #expect(await agent.ask(.put, "check/register", #"{"Name":"c","TTL":"1h"}"#, within: task).status == 403)
        #expect(await agent.ask(.put, "check/register", #"{"Name":"c@task-t1","TTL":"1h"}"#).status == 400)
        #expect(await agent.services.registry.checks.count == 1)
        for number in 2...17 {
            let body: String = #"{"Name":"c\#(number)","ServiceID":"api","TTL":"1h"}"#
            #expect(await agent.ask(.put, "check/register", body, within: task).status == (number <= 16 ? 200 : 403))
        }
        #expect(await agent.ask(.put, "service/register", Self.api, within: task).status == 200)
        await agent.stop()
    }

    @Test func taskRegistersOnlyNamesOfItsStack() throws {
        func instance(_ name: String, stack: String?) -> CatalogChange {
            .put(
                .service(
                    CatalogService(node: "h", id: name, name: name, meta: stack.map { [StackLabel.name: $0] } ?? [:])))
        }
        var catalog = Catalog()
        catalog.apply(
            [
                .put(.node(CatalogNode(name: "h", address: "10.0.0.1"))), instance("shop-eu", stack: "shop-eu"),
                instance("shop-host", stack: nil), instance("billing", stack: "shop"),
            ], at: 1)
        func allowed(_ task: ClusterTask) throws -> [String] {
            let registrant = TaskRegistrant(try #require(TaskCaller(task)))
            let names: [String] = [
                "shop", "shop_web", "Shop-DB", "billing", "web", "consul", "shopping", "shop-eu", "SHOP-EU",
                "shop-us_web", "shop-host",
            ]
            return names.filter { name in
                let registration = ServiceRegistration(
                    service: CatalogService(node: "", id: "a", name: name), checks: [])
                return (try? registrant.adopted(registration, isOwnAddress: true, in: catalog)) != nil
            }
        }
        #expect(try allowed(discoveryTask("t")) == ["shop", "shop_web", "Shop-DB", "billing"])
        #expect(try allowed(discoveryTask("t", stack: nil)) == ["web"])
        #expect(try allowed(discoveryTask("t", stack: nil, grant: "shopp*")) == ["web", "shopping"])
    }

    @Test(.enabled(if: Probe.canCreateNetworkNamespaces)) func checkRunsInTheSandboxAndNoRedirectLeadsOut() async throws
    {
        let folder = try TemporaryDirectory()
        let loop = try EventLoop(name: "checks")
        defer { loop.stop() }
        let namespace = try NetworkNamespace.create(at: folder.file("ns"))
        defer { try? namespace.remove() }
        let server = HTTPServer(loop: loop) { request in
            if request.path == "/away" { return HTTPResponse(HTTPStatus(302), headers: ["Location": "http://db/"]) }
            return .text(request.headers["Host"] ?? "")
        }
        let address: SocketAddress = try await namespace.perform { try server.listen(on: .ipv4(.loopback, 0)) }
        let place: String = "self:\(try #require(address.port))"
        let runner = CheckRunner(commands: TestAgent.Commands(), sandboxes: Sandboxes(namespace), loop: loop)
        func run(_ change: (inout CheckDefinition) -> Void) async -> CheckResult {
            var check = CheckDefinition()
            check.id = "c@task-t1"
            check.timeout = .seconds(120)
            change(&check)
            return await runner.run(check)
        }
        let direct: CheckResult = await run { $0.http = "http://\(place)/" }
        #expect(direct.status == .passing && direct.output.hasSuffix("Output: \(place)"), "\(direct)")
        #expect(await run { $0.tcp = place }.status == .passing)
        let redirected: CheckResult = await run { $0.http = "http://\(place)/away" }
        #expect(redirected.status == .critical && redirected.output.contains("'db' is not this task"), "\(redirected)")
        await server.shutdown(within: .zero)
    }
}
