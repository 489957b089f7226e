import Model
import Platform
import Synchronization
import Testing

@testable import APIClient
@testable import clusterctl

/// Versions, canaries and plans, as users see them.
@Suite(.timeLimit(.minutes(15))) struct ServiceVersionTests {
    /// The service `web` with three versions, the last of them present.
    private func daemon() async throws -> StandInDaemon {
        let daemon = try StandInDaemon()
        _ = await daemon.run("service", "deploy", "web", "--image", "demo:3", "--detach")
        let service = try daemon.service("web")
        daemon.state.withLock { state in
            state.versions = (1...3).map { number in
                var service = service
                service.spec.taskTemplate.containerSpec?.image = "demo:\(number)"
                service.spec.taskTemplate.containerSpec?.env = number == 1 ? ["A=1"] : ["A=2"]
                return ServiceVersion(
                    of: service, number: UInt64(number), createdAt: Timestamp(seconds: 1), author: "token ci",
                    reason: number == 1 ? "created" : "updated", worked: number < 3)
            }
            state.versions[0].missing = ["secret password"]
            state.versions[2].isPresent = true
            state.versions[2].runningTasks = 1
        }
        return daemon
    }

    @Test func versionsAreListedNewestFirst() async throws {
        let daemon = try await daemon()
        let list = await daemon.run(
            "service", "versions", "web", "--format", "{{.Version}} {{.Image}} {{.By}} {{.Note}}")
        #expect(
            list.output == """
                3 demo:3 token ci present, not on all tasks yet
                2 demo:2 token ci 
                1 demo:1 token ci removed: secret password

                """, "\(list)")
    }

    @Test func versionsAreComparedSettingBySetting() async throws {
        let daemon = try await daemon()
        let difference = "ContainerSpec.Env: A changed\nContainerSpec.Image: demo:1 -> demo:2\n"
        #expect(await daemon.run("service", "diff", "web", "1", "2").output == difference)
        #expect(
            await daemon.run("service", "versions", "web", "--diff", "2").output
                == "ContainerSpec.Image: demo:2 -> demo:3\n")
        #expect(await daemon.run("service", "diff", "web", "3").output.contains("same settings"))
        let unknown = await daemon.run("service", "diff", "web", "9")
        #expect(unknown.status == 1 && unknown.error.contains("web has no version 9"), "\(unknown)")
        #expect(await daemon.run("service", "diff", "web", "x").status == Failure.Exit.usage)
    }

    /// scenarios.md, Updates and rollbacks: somebody else has updated the service meanwhile.
    @Test func aRollbackNamesVersions() async throws {
        let daemon = try await daemon()
        let back = await daemon.run("service", "rollback", "web", "--to", "2", "--from", "3", "--detach")
        #expect(back.output == "web rolled back to version 2\n", "\(back)")
        #expect(daemon.state.withLock { $0.versionCalls } == ["rollback to=2"])
        let late = await daemon.run("service", "rollback", "web", "--from", "2")
        #expect(late.status == 1 && late.error.contains("web is at version 3 now, not 2"), "\(late)")
    }

    /// The same: a service that was never updated.
    @Test func aServiceThatWasNeverUpdatedHasNothingToGoBackTo() async throws {
        let daemon = try await daemon()
        let result = await daemon.run("service", "rollback", "web")
        #expect(result.status == 1 && result.error.contains("no previous settings"), "\(result)")
    }

    @Test func canariesAreAskedForAndPromoted() async throws {
        let daemon = try await daemon()
        let update = await daemon.run("service", "update", "web", "--image", "demo:4", "--canary", "1", "--detach")
        #expect(update.status == 0, "\(update)")
        #expect(try daemon.service("web").spec.labels?["martlet.update.canary"] == "1")
        #expect(await daemon.run("service", "promote", "web", "--detach").output == "web promoted\n")
        #expect(daemon.state.withLock { $0.versionCalls } == ["promote"])
        _ = await daemon.run("service", "update", "web", "--canary", "0", "--update-strategy", "blue-green", "-d")
        #expect(try daemon.service("web").spec.labels == ["martlet.update.strategy": "blue-green"])
    }

    @Test func settingsOfRollbacksAreTheirOwn() async throws {
        let daemon = try await daemon()
        _ = await daemon.run(
            "service", "update", "web", "--update-max-failure-ratio", "0.5", "--rollback-parallelism", "0",
            "--rollback-order", "start-first", "--detach")
        _ = await daemon.run("service", "update", "web", "--update-parallelism", "2", "--detach")
        let spec = try daemon.service("web").spec
        #expect(spec.updateConfig == UpdateConfig(parallelism: 2, maxFailureRatio: 0.5))
        #expect(spec.rollbackConfig == UpdateConfig(parallelism: 0, order: "start-first"))
        #expect(
            await daemon.run("service", "update", "web", "--update-max-failure-ratio", "2").status == Failure.Exit.usage
        )
    }

    @Test func aPlanShowsEveryTask() async throws {
        let daemon = try await daemon()
        daemon.state.withLock {
            $0.plan = ServicePlan(
                steps: [
                    .init(.replace, "web.1", node: "host1", formerNode: "host1"),
                    .init(.replace, "web.2", node: "host1", formerNode: "host2", afterPromotion: true),
                    .init(.wait, "web.3", reason: "no suitable node", afterPromotion: true),
                ], warnings: ["too short"])
        }
        let before = daemon.state.withLock { $0.services }
        let plan = await daemon.run("service", "update", "web", "--image", "demo:4", "--plan")
        #expect(
            plan.output == """
                ~ service web
                    ContainerSpec.Image: demo:3 -> demo:4
                  ~ web.1  is replaced on host1
                  after 'clusterctl service promote':
                  ~ web.2  is replaced, and moves from host2 to host1
                  ! web.3  waits for a node: no suitable node

                """, "\(plan)")
        #expect(plan.error == "Warning: too short\n")
        #expect(daemon.state.withLock { $0.services } == before)
        daemon.state.withLock { $0.plan = ServicePlan(steps: [.init(.create, "new.1", node: "host2")]) }
        let new = await daemon.run("service", "deploy", "new", "--image", "demo:1", "--plan")
        #expect(new.output == "+ service new  demo:1, 1 replica\n  + new.1  starts on host2\n", "\(new)")
        #expect(daemon.state.withLock { $0.services } == before)
    }

    @Test func aRollbackOfTheNumberOfReplicasSaysSo() async throws {
        let daemon = try await daemon()
        _ = await daemon.run("service", "scale", "web=5", "-d")
        let back = await daemon.run("service", "rollback", "web", "-d")
        #expect(back.output == "web rolled back: replicas 5 -> 1; the version is unchanged\n", "\(back)")
        #expect(back.error.contains("'clusterctl service rollback web --to 2'"), "\(back)")
        _ = await daemon.run("service", "update", "web", "--env-add", "A=3", "-d")
        #expect(await daemon.run("service", "rollback", "web", "-d").output == "web rolled back\n")
    }
}
