import ContainerTestSupport
import Glibc
import Platform
import TestSupport
import Testing

@testable import Engine

/// Restart policies and auto-remove with a real runtime.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct RestartTests {
    private func specification(
        _ node: TestNode, _ script: String, _ policy: RestartPolicy = RestartPolicy(), removesItself: Bool = false
    ) -> ContainerSpecification {
        var specification = node.specification(script)
        var options = StandaloneOptions(networkMode: "none")
        options.restart = policy
        options.removesItself = removesItself
        specification.standalone = options
        return specification
    }

    private func actions(_ node: TestNode, _ id: String) -> [String] {
        node.engine.events.listen().recent.filter { $0.id == id }.map(\.action)
    }

    /// `on-failure:3` → exactly 3 restarts, then `exited` with the last code.
    @Test func onFailureRestartsSoOftenAndNoMore() async throws {
        let node = try await TestNode.open(try TestFolder())
        let id = try await node.run(
            specification(node, "echo run; exit 4", RestartPolicy(.onFailure, maximumRetries: 3)))
        try await eventually {
            let record = try await node.engine.record(id)
            return record.life.restarts.count == 3 && record.state == .exited && !record.isRestarting
        }
        let record = try await node.engine.record(id)
        #expect(record.exit?.code == 4)
        #expect(record.engineState == "exited")
        #expect(try await node.output(id).count == 4)
        #expect(actions(node, id).filter { $0 == "start" }.count == 4)
        #expect(actions(node, id).filter { $0 == "die" }.count == 4)
        await node.close()
    }

    @Test func severalUsersCanRestartAContainerAtOnce() async throws {
        let node = try await TestNode.open(try TestFolder())
        let id = try await node.run(specification(node, "exec sleep 1000", removesItself: true))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<4 { group.addTask { try await node.engine.restart(id, grace: .zero) } }
            try await group.waitForAll()
        }
        #expect(try await node.engine.record(id).isAlive)
        await node.close()
    }

    /// As in Docker, this ends a log that a client follows.
    @Test func aRunEndsAlsoIfTheContainerStartsAgain() async throws {
        let node = try await TestNode.open(try TestFolder())
        let id = try await node.run(specification(node, "exec sleep 1000", RestartPolicy(.always)))
        let run = try #require(try await node.engine.record(id).process)
        #expect(await !node.engine.hasEnded(run, of: id))
        try await node.engine.restart(id, grace: .zero)
        #expect(try await node.engine.record(id).isAlive)
        #expect(await node.engine.hasEnded(run, of: id))
        await node.close()
    }

    /// scenarios.md, Health and restart: `docker stop` or `rm -f` during such a delay.
    @Test func stopAndRemovalDuringTheDelayEndIt() async throws {
        let clock = HandClock()
        let node = try await TestNode.open(try TestFolder(), time: clock)
        var ids: [String] = []
        for _ in 0..<3 { ids.append(try await node.run(specification(node, "exit 1", RestartPolicy(.always)))) }
        for id in ids {
            _ = try await node.engine.wait(id)
            await node.engine.released(id)
            #expect(try await node.engine.record(id).engineState == "restarting")
        }
        await #expect(throws: EngineError.self) { try await node.engine.remove(ids[0]) }
        // The clock stands, so none of these waits for the delay or the grace period.
        try await node.engine.stop(ids[0], grace: .seconds(600))
        try await node.engine.kill(ids[1], signal: SIGKILL)
        try await node.engine.remove(ids[2], force: true)
        try await node.advance(clock, by: RestartDecision.longestDelay)
        #expect(await node.engine.list().map(\.engineState) == ["exited", "exited"])
        // A start by the user turns the policy on again, and its count begins at zero.
        let id = ids[0]
        try await node.engine.start(id)
        _ = try await node.engine.wait(id)
        await node.engine.released(id)
        #expect(try await node.engine.record(id).life.restarts.count == 1)
        try await node.advance(clock, by: RestartDecision.firstDelay)
        try await eventually { actions(node, id).count { $0 == "start" } == 3 }
        await node.close()
    }

    /// scenarios.md, Health and restart: `kill -s HUP` to reload, a crash an hour later.
    @Test func onlyTheStopSignalAndKillEndThePolicy() async throws {
        let node = try await TestNode.open(try TestFolder())
        let script = "trap 'echo reload' HUP; trap 'exit 9' USR1; echo up; while :; do sleep 0.02; done"
        let id = try await node.run(specification(node, script, RestartPolicy(.always)))
        try await eventually { try await node.output(id) == ["stdout: up"] }
        try await node.engine.kill(id, signal: SIGHUP)
        try await eventually { try await node.output(id).count == 2 }
        try await node.engine.kill(id, signal: SIGUSR1)
        try await eventually { try await node.output(id) == ["stdout: up", "stdout: reload", "stdout: up"] }
        try await node.engine.kill(id, signal: SIGKILL)
        #expect(try await node.engine.wait(id).code == 137)
        #expect(try await node.engine.record(id).engineState == "exited")
        await node.close()
    }

    /// `docker restart` on a program that ends by itself just as the timeout runs out.
    @Test func aRestartKeepsThePolicyAndTheContainer() async throws {
        let node = try await TestNode.open(try TestFolder())
        let ending = "trap 'sleep 0.2; exit 1' TERM; echo up; while :; do sleep 0.01; done"
        let id = try await node.run(specification(node, ending, RestartPolicy(.always)))
        let removed = try await node.run(specification(node, ending, removesItself: true))
        for round in 1...4 {
            try await eventually { try await node.output(id).count >= round }
            try await node.engine.restart(id, grace: .milliseconds(170 + 20 * round))
            #expect(try await node.engine.record(id).state == .running)
        }
        try await node.engine.restart(removed, grace: .milliseconds(100))
        #expect(try await node.engine.record(removed).state == .running)
        let pid = try #require(try await node.engine.record(id).process)
        pid.signal(SIGKILL)
        try await eventually { try await node.engine.record(id).process.map { $0 != pid && $0.isAlive } ?? false }
        await node.close()
    }

    /// scenarios.md, Containers and exec: `run --rm` while a client waits; a command that is not there.
    @Test func selfRemovingContainerReportsItsExitCode() async throws {
        let node = try await TestNode.open(try TestFolder())
        let id = try await node.engine.create(specification(node, "exit 6", removesItself: true)).id
        // Clients ask before the start: it may be gone right after it.
        let end = try await node.engine.end(of: id, .removed)
        try await node.engine.start(id)
        #expect(await end(node.engine) == 6)
        var missing = specification(node, "", removesItself: true)
        missing.entrypoint = ["/no/such/program"]
        _ = try await node.engine.create(missing)
        await #expect(throws: EngineError.self) { try await node.engine.start(missing.id) }
        try await eventually { await node.engine.list().isEmpty }
        #expect(actions(node, id) == ["create", "start", "die", "destroy"])
        await node.close()
    }

    /// The host shuts down: programs save their work, and the policies hold as if nobody had stopped anything.
    @Test func stopOfAllIsNoStopByTheUser() async throws {
        let folder = try TestFolder()
        let node = try await TestNode.open(folder)
        let script = "trap 'echo saved; exit 0' TERM; echo up; while :; do sleep 0.02; done"
        var ids: [RestartPolicy.Condition: String] = [:]
        for condition in [RestartPolicy.Condition.always, .unlessStopped, .onFailure, .no] {
            ids[condition] = try await node.run(specification(node, script, RestartPolicy(condition)))
        }
        let waiting = try await node.run(specification(node, "exit 1", RestartPolicy(.always)))
        let stopped = try await node.run(specification(node, "sleep 1000", RestartPolicy(.unlessStopped)))
        try await node.engine.stop(stopped, grace: .zero)
        for id in ids.values { try await eventually { try await node.output(id) == ["stdout: up"] } }
        await node.engine.stopAll()
        for id in ids.values {
            let record = try await node.engine.record(id)
            #expect(record.state == .exited && record.exit?.code == 0 && !record.isRestarting)
            #expect(try await node.output(id) == ["stdout: up", "stdout: saved"])
        }
        let restarts = try await node.engine.record(waiting).life.restarts.count
        node.loop.stop()

        let next = try await TestNode.open(folder, loading: false)
        for id in [ids[.always], ids[.unlessStopped]].compactMap(\.self) {
            try await eventually { try await next.output(id).count == 3 }
        }
        try await eventually { try await next.engine.record(waiting).life.restarts.count > restarts }
        for id in [ids[.onFailure], ids[.no], stopped].compactMap(\.self) {
            #expect(try await next.engine.record(id).state == .exited)
        }
        await next.close()
    }
}
