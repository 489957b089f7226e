import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import clusterctl

/// The stack commands over a real socket. Scenarios are those of scenarios.md, Compose files.
@Suite(.timeLimit(.minutes(15))) struct StackCommandTests {
    private static let text = """
        services:
          web: {image: "web:1", configs: [conf], isolation: hyperv}
          db: {image: "db:1"}
        configs: {conf: {content: one}}
        """

    private func write(_ text: String, _ folder: borrowing TemporaryDirectory) throws -> String {
        try Files.write(folder.file("compose.yaml"), Array(text.utf8))
        return folder.file("compose.yaml")
    }

    @Test func aStackIsDeployedChangedAndRemoved() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.text, folder)
        let made = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(made.status == 0, "\(made)")
        #expect(made.output.hasPrefix("network shop_default created\nconfig shop_conf-"))
        #expect(
            made.output.hasSuffix(
                "created\nservice shop_web created\nservice shop_db created\nRelease 1 of shop is starting\n"))
        #expect(
            made.error
                == "Warning: \(file):2: service web, isolation: not supported by clusters\n"
        )
        let again = await daemon.run("stack", "deploy", "-c", file, "shop")
        #expect(again.output == "shop is up to date\n")
        #expect(await daemon.run("stack", "ls", "--format", "{{.Name}} {{.Services}}").output == "shop 2\n")
        #expect(await daemon.run("stack", "ps", "shop", "--format", "{{.Name}}").output == "shop_db.1\nshop_web.1\n")
        #expect(await daemon.run("stack", "services", "shop", "-q").output.split(separator: "\n").count == 2)
        #expect(await daemon.run("stack", "logs", "shop", "db").output.hasPrefix("shop_db.1."))
        #expect(await daemon.run("stack", "logs", "shop", "cache").status == 1)
        _ = try write(
            Self.text.replacing("content: one", with: "content: two").replacing("  db: {image: \"db:1\"}\n", with: ""),
            folder)
        let changed = await daemon.run("stack", "deploy", "-c", file, "--detach", "--prune", "shop")
        #expect(changed.output.hasPrefix("config shop_conf-"), "\(changed)")
        #expect(
            changed.output.hasSuffix(
                "created\nservice shop_web updated\nservice shop_db removed\nRelease 3 of shop is starting\n"),
            "\(changed)")
        #expect(daemon.state.withLock { $0.configs.count } == 2)
        // Scenario 12: networks go when the last task has ended.
        daemon.state.withLock { $0.busyAnswers = 2 }
        let removed = await daemon.run("stack", "rm", "shop")
        #expect(removed.status == 0 && removed.output.hasSuffix("network shop_default removed\n"), "\(removed)")
        #expect(daemon.state.withLock { $0.services.isEmpty && $0.networks.isEmpty && $0.configs.isEmpty })
        #expect(await daemon.run("stack", "rm", "shop").error.hasPrefix("clusterctl: stack not found: shop"))
    }

    /// Another deployment removes what no service uses, and so what this one has just made.
    @Test func aConfigThatAnotherDeploymentRemovesIsMadeAgain() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.text, folder)
        daemon.state.withLock { $0.otherClient = { state in state.configs = [] } }
        let made = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(made.status == 0, "\(made)")
        let used = try daemon.service("shop_web").spec.taskTemplate.containerSpec?.configs?.compactMap(\.id) ?? []
        let present = daemon.state.withLock { $0.configs.map(\.id) }
        #expect(used.count == 1 && used == present)
    }

    /// In the end all services are as one of two deployments says.
    @Test func aServiceThatAnotherDeploymentChangesIsChangedAgain() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.text, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        daemon.state.withLock { state in
            state.otherClient = { state in
                for id in state.services.keys where state.services[id]?.name == "shop_db" {
                    state.services[id]?.spec.taskTemplate.containerSpec?.image = "db:9"
                }
            }
        }
        _ = try write(Self.text.replacing("web:1", with: "web:2"), folder)
        let changed = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(changed.status == 0, "\(changed)")
        #expect(
            changed.output == "service shop_web updated\nservice shop_db updated\nRelease 2 of shop is starting\n",
            "\(changed)")
        #expect(try daemon.service("shop_db").spec.taskTemplate.containerSpec?.image == "db:1")
    }

    @Test func aServiceThatAnotherDeploymentRemovesIsMadeAgain() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.text, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        daemon.state.withLock { state in
            state.otherClient = { state in
                for id in state.services.keys where state.services[id]?.name == "shop_db" { state.services[id] = nil }
            }
        }
        _ = try write(Self.text.replacing("web:1", with: "web:2").replacing("db:1", with: "db:2"), folder)
        let changed = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(changed.status == 0, "\(changed)")
        #expect(
            changed.output == "service shop_web updated\nservice shop_db created\nRelease 2 of shop is starting\n",
            "\(changed)")
    }

    /// As 'docker compose up' does it, from a folder with nothing but the file.
    @Test func aStackIsCalledAsItsFileOrFolder() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        try Files.createDirectories(folder.file("My.Shop"))
        let file = folder.file("My.Shop/compose.yaml")
        try Files.write(file, Array("services: {web: {image: \"web:1\", volumes: [\"./data/www:/www\"]}}".utf8))
        let made = await daemon.run("stack", "deploy", "-c", file, "--detach")
        #expect(made.output.hasSuffix("service myshop_web created\nRelease 1 of myshop is starting\n"), "\(made)")
        #expect(made.output.contains("data/www created"))
        #expect(Files.isDirectory(folder.file("My.Shop/data/www")))
        try Files.write(file, Array("name: other\nservices: {web: {image: \"web:1\"}}".utf8))
        #expect(await daemon.run("stack", "plan", "-c", file).output.contains("+ service other_web"))
        #expect(await daemon.run("stack", "deploy", "-c", "-").status == 64)
    }

    /// Scenario 11.
    @Test func aPlanChangesNothing() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.text, folder)
        _ = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        let before = daemon.state.withLock { $0 }
        _ = try write(Self.text.replacing("web:1", with: "web:2"), folder)
        let plan = await daemon.run("stack", "plan", "-c", file, "shop")
        #expect(plan.output.hasPrefix("~ service shop_web  its tasks are replaced\n"), "\(plan)")
        let after = daemon.state.withLock { $0 }
        #expect(before.services == after.services && before.tasks == after.tasks)
        #expect(before.networks == after.networks && before.configs == after.configs)
    }

    /// Scenario 7: nothing starts that needs a service which does not run, also not two steps away.
    @Test func servicesWaitForThoseThatTheyNeed() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(
            """
            services:
              db: {image: "broken:1", healthcheck: {test: "true"}}
              api: {image: "api:1", depends_on: {db: {condition: service_healthy}}}
              web: {image: "web:1", depends_on: [api]}
            """, folder)
        let result = await daemon.run("stack", "deploy", "-c", file, "--detach", "--timeout", "300ms", "shop")
        #expect(result.status == 1)
        #expect(
            result.error.hasPrefix(
                "clusterctl: Release 1 failed: db is not healthy"), "\(result)")
        #expect(daemon.state.withLock { $0.services.values.map(\.name) } == ["shop_db"])
    }

    /// Scenario 7, with an update: what runs after a rollback is not what the other service needs.
    @Test func servicesStayAsTheyAreIfTheUpdateThatTheyNeedIsRolledBack() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let text = """
            services:
              db: {image: "db:1", healthcheck: {test: "true"}}
              api: {image: "api:1", depends_on: {db: {condition: service_healthy}}}
            """
        let file = try write(text, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        // This one keeps the status when a service is updated.
        daemon.state.withLock { state in
            for id in state.services.keys {
                state.services[id]?.updateStatus = UpdateStatus(state: "rollback_completed")
            }
        }
        _ = try write(text.replacing("api:1", with: "api:2"), folder)
        let other = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(other.status == 0, "the database is as it was: \(other)")
        _ = try write(text.replacing("api:1", with: "api:3").replacing("db:1", with: "db:3"), folder)
        let result = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(result.status == 1, "\(result)")
        #expect(
            result.error.hasPrefix(
                "clusterctl: Release 3 failed: db was rolled back"), "\(result)")
        #expect(try daemon.service("shop_api").spec.taskTemplate.containerSpec?.image == "api:2")
    }

    /// scenarios.md, Updates and rollbacks, 4: a deployment waits, and its update is rolled back.
    @Test func aDeploymentThatIsRolledBackFails() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write("services: {web: {image: \"web:1\"}}", folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        daemon.state.withLock { state in
            for id in state.services.keys {
                state.services[id]?.updateStatus = UpdateStatus(state: "rollback_completed")
            }
        }
        _ = try write("services: {web: {image: \"web:2\"}}", folder)
        let result = await daemon.run("stack", "deploy", "-c", file, "shop")
        #expect(
            result.status == 1 && result.error.hasPrefix("clusterctl: Release 2 failed: shop_web was rolled back"),
            "\(result)")
    }

    /// The first deployment may have failed, or was interrupted.
    @Test func unchangedServiceThatDoesNotRunIsWaitedFor() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write("services: {web: {image: \"broken:1\"}}", folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        daemon.state.withLock { state in
            for id in state.services.keys {
                state.services[id]?.serviceStatus = ServiceStatus(runningTasks: 0, desiredTasks: 1, completedTasks: 0)
            }
        }
        let again = await daemon.run("stack", "deploy", "-c", file, "--timeout", "300ms", "shop")
        #expect(again.status == 1 && again.error.hasPrefix("clusterctl: Release 2 failed: shop_web "), "\(again)")
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").output == "shop is up to date\n")
    }

    @Test(arguments: ["", "# nothing\n---\n", "services: {}", "services: {web: {image: a, profiles: [off]}}"])
    func filesWithoutServicesRemoveNothing(text: String) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write(Self.text, folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        _ = try write(text, folder)
        for command in ["plan", "deploy"] {
            let result = await daemon.run("stack", command, "-c", file, "--prune", "shop")
            #expect(result.status == 1 && result.error.contains("clusterctl stack rm shop"), "\(result)")
        }
        #expect(daemon.state.withLock { $0.services.count } == 2)
    }

    @Test func emptySecondFileIsRefusedOnlyWithPrune() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let (file, empty) = (try write(Self.text, folder), folder.file("empty.yaml"))
        try Files.write(empty, [])
        #expect(await daemon.run("stack", "plan", "-c", file, "-c", empty, "shop").status == 0)
        let pruned = await daemon.run("stack", "plan", "-c", file, "-c", empty, "--prune", "shop")
        #expect(pruned.status == 1 && pruned.error.contains("empty.yaml is empty"), "\(pruned)")
    }

    @Test func nameInTheEnvFileDoesNotSilentlyStartASecondStack() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write("name: old\nservices: {web: {image: \"web:1\"}}", folder)
        try Files.write(folder.file(".env"), Array("COMPOSE_PROJECT_NAME=new".utf8))
        #expect(await daemon.run("stack", "plan", "-c", file).output.contains("+ service new_web"))
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "old").status == 0)
        let result = await daemon.run("stack", "deploy", "-c", file, "--detach")
        #expect(result.status == 1 && result.error.contains("but a stack old exists"), "\(result)")
    }

    @Test(arguments: [
        ([TaskState.failed, .rejected], true), ([.failed, .complete], false), ([.complete, .complete], false),
    ])
    func serviceRunsAgainOnlyIfAllItsTasksFailed(states: [TaskState], runsAgain: Bool) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write("services: {migrate: {image: \"web:1\", restart: \"no\", scale: 2}}", folder)
        #expect(await daemon.run("stack", "deploy", "-c", file, "--detach", "shop").status == 0)
        daemon.state.withLock { state in
            for id in state.services.keys { state.services[id]?.serviceStatus?.runningTasks = 0 }
            for index in state.tasks.indices { state.tasks[index].status.state = states[index] }
        }
        let plan = await daemon.run("stack", "plan", "-c", file, "shop")
        #expect(plan.output.hasPrefix("~ service shop_migrate  has failed and runs again") == runsAgain, "\(plan)")
        let again = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        let rerun = "service shop_migrate has failed and runs again\nRelease 2 of shop is starting\n"
        #expect(again.output == (runsAgain ? rerun : "shop is up to date\n"))
        #expect(try daemon.service("shop_migrate").spec.taskTemplate.forceUpdate == (runsAgain ? 1 : nil))
    }

    @Test func mistakesAreToldBeforeAnythingIsDone() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try write("services:\n  web: {imge: a}", folder)
        let result = await daemon.run("stack", "deploy", "-c", file, "shop")
        #expect(result.error == "clusterctl: \(file):2: unknown key services.web.imge. Did you mean image?\n")
        #expect(result.status == 1 && daemon.state.withLock { $0.networks.isEmpty })
        #expect(await daemon.run("stack", "deploy", "-c", file, "my shop").status == 64)
        #expect(await daemon.run("stack", "config", "-c", folder.file("none.yaml")).error.contains("does not exist"))
        _ = try write(Self.text, folder)
        #expect(
            await daemon.run("stack", "config", "-c", file).output.hasPrefix(
                "services:\n  web:\n    image: \"web:1\"\n"))
    }
}
