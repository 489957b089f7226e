import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import APIClient
@testable import clusterctl

/// What the stack commands say when something needs a person, and that they are quiet otherwise.
@Suite(.timeLimit(.minutes(15))) struct StackTroubleTests {
    /// Writes the file and deploys it as the stack `shop`.
    private func deploy(_ text: String, _ folder: borrowing TemporaryDirectory, _ daemon: StandInDaemon) async throws
        -> String
    {
        let file = folder.file("compose.yaml")
        try Files.write(file, Array(text.utf8))
        let result = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        try #require(result.status == 0, "\(result)")
        return file
    }

    private func change(_ name: String, _ daemon: StandInDaemon, _ edit: (inout Service) -> Void) throws {
        var service = try daemon.service(name)
        edit(&service)
        daemon.state.withLock { [service] in $0.services[service.id] = service }
    }

    @Test func scalingToZeroSucceedsAfterAPausedUpdate() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        _ = try await deploy("services: {web: {image: \"web:1\"}}", folder, daemon)
        try change("shop_web", daemon) { service in
            service.spec.mode = .replicated(0)
            service.updateStatus = UpdateStatus(state: "paused", message: "paused due to failure")
        }
        let result = await daemon.run("service", "scale", "shop_web=0")
        #expect(result.status == 0 && !result.error.contains("failed"), "\(result)")
    }

    @Test(arguments: ["paused", "rollback_paused"]) func aPausedUpdateIsNotUpToDate(state: String) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try await deploy("services: {web: {image: \"web:1\"}}", folder, daemon)
        try change("shop_web", daemon) { service in
            service.previousSpec = service.spec
            service.updateStatus = UpdateStatus(state: state, message: "paused due to failure")
        }
        let text = "shop_web: paused due to failure. Correct the files and deploy again"
        let detached = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        #expect(detached.status == 1 && detached.output.isEmpty && detached.error.contains(text), "\(detached)")
        #expect(detached.error.contains("clusterctl service rollback shop_web") == (state == "paused"))
        let waiting = await daemon.run("stack", "deploy", "-c", file, "shop")
        #expect(waiting.status == 1 && waiting.error.ranges(of: "paused due to failure").count == 1, "\(waiting)")
        let plan = await daemon.run("stack", "plan", "-c", file, "shop")
        #expect(plan.output.hasPrefix("! service \(text)") && !plan.output.contains("up to date"), "\(plan)")
    }

    @Test func pausedMigrationIsTakenBackWithItsStack() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        _ = try await deploy("services: {web: {image: \"web:1\", restart: \"no\"}}", folder, daemon)
        try change("shop_web", daemon) { service in
            service.previousSpec = service.spec
            service.updateStatus = UpdateStatus(state: "paused", message: "paused due to failure")
            #expect(service.updateText?.hasSuffix("or run 'clusterctl stack rollback shop'") == true)
        }
    }

    @Test(arguments: [TaskState.rejected, .failed])
    func pausedUpdateIsRetriedOnlyIfItsTasksWereRejected(end: TaskState) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try await deploy("services: {web: {image: \"web:1\"}}", folder, daemon)
        try change("shop_web", daemon) { $0.updateStatus = UpdateStatus(state: "paused") }
        daemon.state.withLock { $0.tasks[0].status.state = end }
        let result = await daemon.run("stack", "deploy", "-c", file, "--detach", "shop")
        let retries = try daemon.service("shop_web").spec.taskTemplate.forceUpdate ?? 0
        #expect(retries == (end == .rejected ? 1 : 0), "\(result)")
    }

    @Test func outdatedJudgesTheImageOfTheRunningTasks() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        _ = try await deploy("services: {web: {image: \"web:1\"}}", folder, daemon)
        try change("shop_web", daemon) { $0.spec.taskTemplate.containerSpec?.image = "web:1@sha256:new" }
        daemon.state.withLock { $0.tasks[0].spec.containerSpec?.image = "web:1@sha256:old" }
        let command = ["stack", "outdated", "shop", "--format", "{{.State}} {{.Running}}"]
        let known = await daemon.run(command)
        #expect(known.output == "outdated old\n", "\(known)")
        daemon.state.withLock { $0.leaderlessAnswers = 1 }
        let unknown = await daemon.run(command)
        #expect(unknown.output.hasPrefix("unknown: the tasks cannot be listed"), "\(unknown)")
    }

    @Test(arguments: [["--detach"], []]) func waitingCanariesAreNamedOnce(options: [String]) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = try await deploy("services: {web: {image: \"web:1\"}}", folder, daemon)
        try change("shop_web", daemon) { service in
            service.updateStatus = UpdateStatus(state: "paused")
            service.updateStatus?.awaitsPromotion = true
        }
        let result = await daemon.run(["stack", "deploy", "-c", file, "shop"] + options)
        #expect(result.status == 0 && result.output.hasPrefix("shop_web waits for its canaries"), "\(result)")
        #expect(result.output.split(separator: "\n").count == 1)
    }

    @Test func aDeploymentWithoutChangesSaysNothingAboutFinishedAndScheduledWork() async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let text = """
            services:
              migrate: {image: "web:1", restart: "no"}
              report: {image: "web:1", deploy: {mode: replicated-job, labels: {martlet.schedule: "@daily"}}}
            """
        let file = try await deploy(text, folder, daemon)
        for (name, completed) in [("shop_migrate", UInt64(1)), ("shop_report", 0)] {
            try change(name, daemon) {
                $0.serviceStatus = ServiceStatus(runningTasks: 0, desiredTasks: 1, completedTasks: completed)
            }
        }
        #expect(await daemon.run("stack", "deploy", "-c", file, "shop").output == "shop is up to date\n")
    }

    @Test(arguments: [("web:12", "", true), ("web:12@sha256:01", "", false), ("web:12", ", build: .", false)])
    func aPlanWarnsOfAnImageThatWasNotFound(planned: String, build: String, warns: Bool) async throws {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        let file = folder.file("compose.yaml")
        try Files.write(file, Array("services: {web: {image: \"web:12\"\(build)}}".utf8))
        let plan = ServicePlan(steps: [.init(.create, "shop_web.1", node: "host1")], image: planned)
        daemon.state.withLock { ($0.plan, $0.plans, $0.objections) = (plan, ["shop_web": plan], []) }
        let result = await daemon.run("stack", "plan", "-c", file, "shop")
        #expect(result.status == 0, "\(result)")
        #expect(result.error.contains("Warning: shop_web: the image web:12 was found neither") == warns, "\(result)")
    }

    @Test(arguments: [("No such image: web:12 on any node", false), ("No such image: web:1 on any node", true)])
    func aMissingImageIsWarnedOfUnlessTheFailureNamesIt(failure: String, warns: Bool) async throws {
        let recording = RecordingConsole()
        let session = try Session.withoutDaemon(console: recording.console)
        await #expect(throws: Failure.self) {
            try await MissingImageWarnings.deferring(Arguments(path: ["stack", "deploy"]), session) { inner in
                inner.console.warn(of: ["No node has the image web:12, and its registry does not provide it", "other"])
                throw Failure(failure)
            }
        }
        #expect(recording.error.hasPrefix("Warning: other\n") && recording.error.contains("web:12") == warns)
    }

    @Test(arguments: [NodeState.down, .ready]) func removalNamesTheTasksThatKeepANetwork(state: NodeState) async throws
    {
        let daemon = try StandInDaemon()
        let folder = try TemporaryDirectory("stack")
        _ = try await deploy("services: {web: {image: \"web:1\", scale: 2}}", folder, daemon)
        daemon.state.withLock { cluster in
            cluster.nodes[1].status.state = state
            cluster.tasks[1].networksAttachments = [
                NetworkAttachment(network: .init(id: "net1", name: "shop_default"), addresses: [])
            ]
        }
        // Nothing is waited for on a node that is down.
        let result = await daemon.run("stack", "rm", "shop", "--timeout", state == .down ? "1h" : "100ms")
        let task = "shop_web.2 on host2\(state == .down ? " (node is down)" : "") has not stopped"
        #expect(
            result.status == 1 && result.error.contains("network shop_default was not removed: \(task)"), "\(result)")
        #expect(result.error.contains("clusterctl node rm node2") == (state == .down))
        daemon.state.withLock { $0.tasks = [] }
        #expect(await daemon.run("stack", "rm", "shop").output == "network shop_default removed\n")
    }
}
