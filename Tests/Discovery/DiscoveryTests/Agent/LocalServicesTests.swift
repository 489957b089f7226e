import HTTP
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Discovery

/// What an agent does over time and across restarts. Names of rows are those of the table "Catalog and health".
@Suite(.timeLimit(.minutes(15))) struct LocalServicesTests {
    private static let web = #"{"Name":"web","Port":80,"Check":{"TTL":"60s"}}"#

    /// Row "Agent restarts 20 s after a beat of a 60 s TTL check".
    @Test func aRestartKeepsServicesAndTheTimeThatABeatHasLeft() async throws {
        let folder = try TemporaryDirectory("agent")
        let clock = HandClock()
        var agent = try await TestAgent(folder.path, clock: clock)
        await agent.ask(.put, "service/register", Self.web)
        await agent.ask(.put, "check/register", #"{"Name":"disk","TTL":"30s"}"#)
        for check in ["service:web", "disk"] { await agent.ask(.put, "check/pass/\(check)?note=beat") }
        await agent.stop()
        clock.advance(by: .seconds(20))

        agent = try await TestAgent(folder.path, clock: clock)
        #expect(await agent.status(of: "service:web") == .passing)
        try await eventually { agent.instance("web")?.status == .passing }
        clock.advance(by: .seconds(39))
        try await eventually { await agent.status(of: "disk") == .critical }
        #expect(await agent.status(of: "service:web") == .passing)
        clock.advance(by: .seconds(1))
        try await eventually { await agent.status(of: "service:web") == .critical }
        try await eventually { agent.instance("web")?.status == .critical }
        await agent.stop()

        // What ran out while nobody looked is critical from the first moment.
        agent = try await TestAgent(folder.path, clock: clock)
        #expect(await agent.status(of: "service:web") == .critical)
        await agent.ask(.put, "service/deregister/web")
        await agent.ask(.put, "check/deregister/disk")
        await agent.stop()
        agent = try await TestAgent(folder.path, clock: clock)
        #expect(await agent.services.registry.services.isEmpty)
        #expect(await agent.services.registry.checks.isEmpty)
        await agent.stop()
        #expect(try Files.list(folder.path).isEmpty)
    }

    @Test func aDamagedFileIsSetAsideAndTheOthersCount() async throws {
        let folder = try TemporaryDirectory("agent")
        var agent = try await TestAgent(folder.path)
        await agent.ask(.put, "service/register", Self.web)
        await agent.ask(.put, "service/register", #"{"Name":"db"}"#)
        await agent.stop()
        let file = try #require(
            try Files.list(folder.path).first {
                try $0.hasSuffix(".json") && Files.readText(folder.file($0)).contains(#""Name":"db""#)
            })
        let text = try Files.readText(folder.file(file)).replacing(#""Name":"db""#, with: #""Name":"dx""#)
        try Files.write(folder.file(file), Array(text.utf8))
        agent = try await TestAgent(folder.path)
        #expect(await agent.services.registry.services.values.map(\.name) == ["web"])
        #expect(Files.exists(folder.file(file + ".damaged")))
        await agent.stop()
    }

    @Test func registrationIsWrittenOnceCatalogIsReachable() async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.path)
        agent.writer.cutOff(true)
        let status = Mutex<Int?>(nil)
        async let registration: Void = {
            let answer = await agent.ask(.put, "service/register", Self.web).status
            status.withLock { $0 = answer }
        }()
        // The client is not held up for long.
        try await agent.clock.advance(by: .milliseconds(500)) { status.withLock { $0 } != nil }
        await registration
        #expect(status.withLock { $0 } == 200)
        #expect(agent.instance("web") == nil)
        agent.writer.cutOff(false)
        try await agent.clock.advance(by: .seconds(1)) { agent.instance("web") != nil }
        await agent.stop()
    }

    @Test func refusedServiceCostsOthersNoTime() async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.path)
        agent.writer.cutOff(true)
        agent.writer.refuse("c")
        let names = ["a", "b", "c", "d", "e"]
        let answers = Mutex(0)
        async let registrations: Void = {
            for name in names {
                await agent.ask(.put, "service/register", #"{"Name":"\#(name)"}"#)
                answers.withLock { $0 += 1 }
            }
        }()
        try await agent.clock.advance(by: .milliseconds(500)) { answers.withLock { $0 } == names.count }
        await registrations
        agent.writer.cutOff(false)
        try await agent.clock.advance(by: .seconds(1)) { agent.writer.refusals > 0 }
        // The clock stands.
        try await eventually { names.allSatisfy { $0 == "c" || agent.instance($0) != nil } }
        #expect(agent.instance("c") == nil)
        await agent.stop()
    }

    /// Row "DeregisterCriticalServiceAfter: 10s".
    @Test func aServiceThatStaysCriticalGoes() async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.path)
        await agent.ask(
            .put, "service/register",
            #"{"Name":"web","Check":{"TTL":"20s","Status":"passing","DeregisterCriticalServiceAfter":"10s"}}"#)
        agent.clock.advance(by: .seconds(20))
        try await eventually { agent.instance("web")?.status == .critical }
        agent.clock.advance(by: .seconds(59))
        try await agent.loop.settle()
        #expect(agent.instance("web") != nil)
        agent.clock.advance(by: .seconds(1))
        try await eventually { agent.instance("web") == nil }
        try await eventually { try Files.list(folder.path).isEmpty }
        await agent.stop()
    }

    @Test func anAliasStandsAsWhatItIsOf() async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.path)
        await agent.ask(.put, "service/register", Self.web)
        await agent.ask(.put, "service/register", #"{"Name":"proxy","Check":{"AliasService":"web"}}"#)
        await agent.ask(.put, "service/register", #"{"Name":"far","Check":{"AliasNode":"host2"}}"#)
        await agent.ask(.put, "service/register", #"{"Name":"lost","Check":{"AliasService":"none"}}"#)
        #expect(await agent.status(of: "service:proxy") == .critical)
        #expect(await agent.status(of: "service:far") == .critical)
        await agent.ask(.put, "check/pass/service:web")
        #expect(await agent.status(of: "service:proxy") == .passing)
        #expect(await agent.services.registry.check("service:proxy")?.state.output == "All checks passing.")
        agent.catalog.apply(
            [.put(.check(CatalogCheck(node: "host2", id: "serfHealth", name: "up", status: .passing)))], at: 50)
        try await agent.clock.advance(by: .seconds(1)) { await agent.status(of: "service:far") == .passing }
        #expect(await agent.status(of: "service:lost") == .critical)
        await agent.stop()
    }

    @Test func commandsRunInContainersWhereTheyAreAllowed() async throws {
        let folder = try TemporaryDirectory("agent")
        let agent = try await TestAgent(folder.path, allowsScripts: true)
        await agent.ask(
            .put, "check/register",
            #"{"Name":"db","docker_container_id":"db","shell":"/bin/sh","script":"ping","interval":"10s"}"#)
        await agent.ask(
            .put, "check/register", #"{"Name":"x","DockerContainerID":"x","Args":["a"],"Interval":"10s"}"#)
        // Three words are the exit code 3 here.
        try await eventually {
            await agent.services.registry.check("db")?.state.result
                == CheckResult(status: .critical, output: "ran /bin/sh -c ping")
        }
        try await eventually {
            await agent.services.registry.check("x")?.state.output == "No such container: x"
        }
        await agent.stop()
    }
}
