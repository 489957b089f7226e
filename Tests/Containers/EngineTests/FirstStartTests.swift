import ContainerTestSupport
import DockerAPI
import Model
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite struct DatabaseStartupTests {
    @Test(arguments: [
        // The temporary server passes `pg_isready`.
        (true, false, false, false),
        // A script starts the server, and loads data until the check passes.
        (false, true, false, false),
        (false, true, true, true), (true, false, true, true), (true, true, false, true),
    ])
    func twoOfThreeSignsEndTheInitialization(healthy: Bool, listening: Bool, leftScript: Bool, isFinished: Bool) {
        #expect(
            DatabaseStartup(isHealthy: healthy, isListening: listening, hasLeftScript: leftScript).isFinished
                == isFinished)
    }

    @Test(arguments: [(9, 0, false), (11, 1, false), (11, 0, true)] as [(Int64, Int32, Bool)])
    func aCheckOfTheTemporaryServerDoesNotCount(second: Int64, code: Int32, isFinished: Bool) {
        let start = Timestamp(seconds: second)
        var startup = DatabaseStartup(isHealthy: true, isListening: false, hasLeftScript: true)
        startup.confirmHealth(by: .init(start: start, end: start, code: code, output: ""), after: .init(seconds: 10))
        #expect(startup.isFinished == isFinished)
    }
}

/// First starts of real containers, which become healthy when the test creates the file `ready` in their volume.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct FirstStartTests {
    private func task(_ node: TestNode, isGuarded: Bool = true, choosing choice: VolumeReplacement? = nil) throws
        -> ContainerSpecification
    {
        var result = node.specification("", name: "db.1.\(Identifier.random())")
        result.entrypoint = ["/bin/sh", "-c", "exec sleep 1000"]
        result.mounts = [try MountText.parse("db:/data")]
        result.labels["com.docker.swarm.service.name"] = "db"
        result.healthCheck = HealthCheck()
        result.healthCheck?.test = ["CMD-SHELL", "test -e /data/ready"]
        result.healthCheck?.interval = 20_000_000
        result.checksHealthEarly = true
        result.startLimit = 600_000_000_000
        result.database = DatabaseRules()
        result.database?.keepsData = true
        result.database?.guardsFirstStart = isGuarded
        result.database?.choices = [choice].compactMap(\.self)
        return result
    }

    private func path(_ name: String, _ node: TestNode) -> String { node.engine.volumes.local.data("db") + "/" + name }

    /// What the engine says about the next task, before its start.
    private func next(_ node: TestNode, choosing choice: VolumeReplacement? = nil) async throws -> FirstStart? {
        try await node.engine.firstStart(of: node.engine.create(task(node, choosing: choice)).id)
    }

    @Test(arguments: FirstStart.Choice.allCases)
    func filesOfAFirstStartThatWasCutOffNeedAChoice(choice: FirstStart.Choice) async throws {
        let node = try await TestNode.open(try TestFolder())
        #expect(try await next(node) == nil)
        try Files.write(path(".gitkeep", node), [])
        let first = try await node.run(task(node))
        #expect(try await node.engine.firstStart(of: first) == nil)
        for name in ["version", ".initialized"] { try Files.write(path(name, node), []) }
        #expect(try await node.engine.firstStart(of: first) == FirstStart(.running, taskID: first, source: "db"))
        #expect(try await next(node) == nil, "a replica may share the volume of a first start that is running")
        try await node.engine.remove(first, force: true)

        let failed = FirstStart(.failed, taskID: first, source: "db")
        #expect(try await next(node) == failed)
        #expect(try await next(node, choosing: choice.replacement(of: "db", taskID: "another task")) == failed)
        #expect(try await next(node, choosing: choice.replacement(of: "db", taskID: first)) == nil)
        let left = try Files.list(path("", node)).sorted()
        #expect(left == (choice == .discard ? [".gitkeep"] : [".gitkeep", ".initialized", "version"]))
        #expect(try await next(node) == nil)
        await node.close()
    }

    @Test func dataOnWhichAnUnguardedServerHasRunIsNotOfferedForDiscarding() async throws {
        let node = try await TestNode.open(try TestFolder())
        let first = try await node.run(task(node))
        try Files.write(path("version", node), [])
        try await node.engine.remove(first, force: true)
        #expect(try await next(node)?.state == .failed)

        var server = try task(node, isGuarded: false)
        server.entrypoint = ["/bin/sh", "-c", "sleep 1000 || exec postgres"]
        server.mounts = [try MountText.parse("db:/var/lib/postgresql/data")]
        try await node.engine.remove(node.run(server), force: true)
        #expect(try await next(node) == nil)
        await node.close()
    }

    @Test(arguments: ["healthy", "empty", "unguarded"]) func otherFirstStartsBlockNoTask(kind: String) async throws {
        let node = try await TestNode.open(try TestFolder())
        let first = try await node.run(task(node, isGuarded: kind != "unguarded"))
        if kind != "empty" { try Files.write(path(kind == "healthy" ? "ready" : "version", node), []) }
        if kind == "healthy" {
            while await node.engine.health(of: first, besides: .starting) == .starting {}
        }
        #expect(try await node.engine.firstStart(of: first)?.state == (kind == "unguarded" ? .running : nil))
        try await node.engine.remove(first, force: true)
        #expect(try await next(node) == nil)
        await node.close()
    }
}
