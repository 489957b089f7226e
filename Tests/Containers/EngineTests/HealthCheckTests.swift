import ContainerTestSupport
import DockerAPI
import Glibc
import Images
import Platform
import TestSupport
import Testing

@testable import Engine

/// Health checks of real containers.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct HealthCheckTests {
    private static let interval: Int64 = 100_000_000

    private func specification(
        _ node: TestNode, _ script: String, check: String, timeout: Int64? = nil, startPeriod: Int64? = nil,
        retries: Int = 2
    ) -> ContainerSpecification {
        var specification = node.specification(script)
        specification.standalone = StandaloneOptions(networkMode: "none")
        specification.healthCheck = HealthCheck(
            test: ["CMD-SHELL", check], interval: Self.interval, timeout: timeout, startPeriod: startPeriod,
            startInterval: Self.interval, retries: retries)
        return specification
    }

    private func health(_ node: TestNode, _ id: String) async throws -> ContainerHealth {
        try #require(try await node.engine.record(id).health)
    }

    /// scenarios.md, Health and restart: an unhealthy container is restarted; a check that prints 1 MB.
    @Test func healthFollowsTheChecksAndBeginsAgainWithARestart() async throws {
        let node = try await TestNode.open(try TestFolder())
        let check = "head -c 1000000 /dev/zero | tr '\\0' x; test -e /up && test ! -e /ill"
        // Only its start makes it well. Before that, failures do not count.
        let id = try await node.run(
            specification(
                node, "rm -f /ill; touch /up; while :; do sleep 0.05; done", check: check,
                startPeriod: 3_600_000_000_000))
        try await eventually { try await health(node, id).status == .healthy }
        let root = node.engine.paths(id).root
        try Files.write(root + "/ill", [])
        try await eventually { try await health(node, id).status == .unhealthy }
        try await eventually { try await health(node, id).checks.count == 5 }
        #expect(try await health(node, id).checks.allSatisfy { $0.output.utf8.count == 4_096 })
        #expect(try await node.engine.record(id).engineStatus(now: WallClock.now()).hasSuffix("(unhealthy)"))
        try await node.engine.restart(id, grace: .zero)
        let fresh = try await health(node, id)
        // The first check may be over by now.
        #expect(fresh.status != .unhealthy && fresh.failures == 0)
        try await eventually { try await health(node, id).status == .healthy }
        let actions = node.engine.events.listen().recent.map(\.action).filter { $0.hasPrefix("health") }
        #expect(actions == ["health_status: healthy", "health_status: unhealthy", "health_status: healthy"])
        await node.close()
    }

    /// scenarios.md, Health and restart: a check that takes too long is killed with its children.
    @Test func aCheckThatTakesTooLongIsKilledWithItsChildren() async throws {
        let node = try await TestNode.open(try TestFolder())
        let id = try await node.run(
            specification(
                node, "while :; do sleep 0.05; done", check: "sleep 3600 & sleep 3600", timeout: Self.interval))
        try await eventually { try await health(node, id).failures >= 8 }
        let last = try #require(try await health(node, id).checks.last)
        #expect(last.code == -1 && last.output == "Health check exceeded timeout (0.1s)")
        let pid = try #require(try await node.engine.record(id).process?.pid)
        // Between two checks: the first process and its sleep.
        try await eventually {
            let text = node.engine.cgroups.read(node.engine.cgroupPath(id), controller: "pids", file: "cgroup.procs")
            let processes = (text ?? "").split(separator: "\n").compactMap { Int32($0) }
            return processes.contains(pid) && processes.count <= 3
        }
        await node.close()
    }

    /// scenarios.md, Health and restart: `docker stop` on a program that takes its time; a paused container is not checked.
    @Test func pausedOrStoppingContainerIsNotChecked() async throws {
        let clock = HandClock()
        let node = try await TestNode.open(try TestFolder(), time: clock)
        let script = "trap 'touch /ending' TERM; touch /up; until [ -e /go ]; do sleep 0.02; done"
        let id = try await node.run(specification(node, script, check: "test ! -e /ending", retries: 1))
        let root = node.engine.paths(id).root
        func check(number: Int) async throws {
            try await eventually { clock.sleeping == 1 }
            clock.advance(by: .nanoseconds(Self.interval))
            try await eventually { try await health(node, id).checks.count == number && clock.sleeping == 1 }
        }
        try await eventually { Files.exists(root + "/up") }
        try await check(number: 1)
        try await node.engine.pause(id)
        #expect(clock.sleeping == 0)
        try await node.engine.unpause(id)
        try await check(number: 2)
        async let exit = node.engine.stop(id, grace: .seconds(60))
        try await eventually { Files.exists(root + "/ending") }
        #expect(clock.sleeping == 0)
        try Files.write(root + "/go", [])
        #expect(try await exit?.code == 0)
        #expect(try await health(node, id).status == .healthy)
        await node.close()
    }

    @Test func anImagesCheckIsUsedUnlessItIsTurnedOff() async throws {
        let node = try await TestNode.open(try TestFolder())
        let image = HealthCheck(test: ["CMD", "true"], interval: Self.interval)
        var execution = try await node.images.image(named: TestImage.tag).configuration.execution
        execution?.healthCheck = image
        var specification = node.specification("sleep 10")
        #expect(try await node.engine.healthCheck(of: specification, execution) == image)
        specification.healthCheck = HealthCheck.none
        #expect(try await node.engine.healthCheck(of: specification, execution)?.isActive == false)
        specification.healthCheck = HealthCheck(interval: 1)
        await #expect(throws: EngineError.self) { _ = try await node.engine.create(specification) }
        await node.close()
    }
}
