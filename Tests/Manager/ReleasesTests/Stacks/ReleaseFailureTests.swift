import Model
import Platform
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Planning
@testable import Releases
@testable import Store

@Suite(.timeLimit(.minutes(15))) struct ReleaseFailureTests {
    /// No planner runs, so only a service with replicas fails.
    private func file(_ version: Int, _ more: String = "", onFailure: String = "pause") -> String {
        """
        x-martlet: {failure_action: \(onFailure)}
        services:
          api: {image: "web:1", environment: [V=\(version)], deploy: {replicas: 0}}
          web: {image: "web:1", environment: [V=\(version)], deploy: {replicas: 0}\(version > 1 ? ", depends_on: {db: {condition: service_healthy}}" : "")}
        \(more)
        """
    }

    /// Gives a service a task with its current settings, on a node that is up.
    private func addTask(of name: String, in cluster: ReleaseCluster, firstStart: FirstStart.State? = nil) async throws
    {
        let service = try #require(cluster.services[name])
        var task = ClusterTask(
            id: "task-of-" + name, createdAt: service.updatedAt, spec: service.spec.effectiveTaskSpec,
            serviceID: service.id, serviceName: name, slot: 1, nodeID: "up", desiredState: .running,
            specVersion: service.specVersion)
        task.labels = service.spec.labels
        task.status = TaskStatus(timestamp: task.createdAt, state: firstStart == .failed ? .failed : .running)
        task.status.containerStatus = .init(containerID: "c")
        task.status.containerStatus?.firstStart = firstStart.map {
            FirstStart($0, taskID: "task-of-" + name, source: "data")
        }
        try await cluster.cluster.write { [task] in try $0.put(task) }
    }

    private func cluster() async throws -> ReleaseCluster {
        let cluster = try await ReleaseCluster()
        try await cluster.cluster.addNode("up")
        try await cluster.deploy(file(1))
        return cluster
    }

    @Test func firstLineSaysWhichReleaseEachServiceRuns() async throws {
        let cluster = try await cluster()
        try await addTask(of: "shop_web", in: cluster)
        let broken = "  db: {image: 'web:1', depends_on: [api]}"
        try await cluster.deploy(file(2, broken))
        let second = try #require(cluster.releases.last?.failure?.lines.first)
        #expect(second.hasPrefix("db is not healthy after") && second.hasSuffix(". web still runs release 1"))

        try await addTask(of: "shop_api", in: cluster)
        try await cluster.deploy(file(3, broken + "\n  new: {image: 'web:1', depends_on: [web]}"))
        let third = try #require(cluster.releases.last?.failure?.lines.first)
        #expect(third.hasSuffix(". api still runs release 2. web still runs release 1. new was not created"))
    }

    @Test(arguments: [
        ("rollback to 1", 1, "run 'clusterctl stack rollback shop --to 1'"),
        ("deploy", 3, "run 'clusterctl stack deploy shop' with the same options"),
        ("env", 3, "repeat your 'clusterctl stack env' command"),
    ])
    func adviceNamesTheCommandThatRepeatsTheRelease(reason: String, origin: Int, step: String) {
        var release = StackRelease(stack: "shop", number: 3, reason: reason, at: .zero)
        release.origin = origin
        let wording = ReleaseFailure(release: release, changed: [], snapshot: Snapshot(schema: .cluster))
        let hint = "Correct it and deploy again."
        let refusal =
            "db would start empty. Then repeat the deployment or rollback, or run 'clusterctl service restart shop_db'"
        #expect(wording.text(of: [Failure(refusal, hint: hint)], rollback: nil) == "db would start empty. Then \(step)")
        let crash = wording.text(of: [Failure("db exited\n  | deploy again", hint: hint)], rollback: nil)
        #expect(crash == "db exited\n  | deploy again\nCorrect it and \(step).")
    }

    @Test(arguments: [("restore of pg", "app"), ("restore from backup b", "backup")])
    func adviceNamesTheKindOfRestore(reason: String, noun: String) {
        let release = StackRelease(stack: "old", number: 1, reason: reason, at: .zero)
        let text = ReleaseFailure(release: release, changed: [], snapshot: Snapshot(schema: .cluster))
            .text(of: [Failure("db exited", hint: "Correct the files and deploy again.")], rollback: nil)
        #expect(text.contains("repeat your 'clusterctl \(noun) restore' command"))
        #expect(text.contains("Correct the cause") == (noun == "app"))
        #expect(text.hasSuffix("'clusterctl stack rm --volumes old'.") == (noun == "app"))
    }

    @Test(arguments: [true, false]) func rollbackAfterAMigrationNamesTheSavedData(isSaved: Bool) {
        var release = StackRelease(stack: "shop", number: 2, reason: "push", at: .zero)
        release.data = ReleaseData()
        release.data?.places = [
            .init(name: "data", title: "data", source: isSaved ? .backup(id: "b") : .unsaved(reason: "off"))
        ]
        let text = ReleaseFailure(release: release, changed: [], snapshot: Snapshot(schema: .cluster))
            .text(of: [Failure("migrate exited")], rollback: .init(origin: 1, migrations: ["shop_migrate"]))
        #expect(text.contains("any changes by migrate stay"))
        #expect(text.contains("'clusterctl stack rollback shop --to 1 --with-data'") == isSaved)
    }

    @Test(arguments: [FirstStart.State.running, .failed])
    func automaticRollbackLeavesOnlyAFirstStartThatIsRunning(state: FirstStart.State) async throws {
        let cluster = try await cluster()
        let db = "  db: {image: 'web:1'}\n"
        try await cluster.deploy(file(2, db))
        try await addTask(of: "shop_db", in: cluster, firstStart: state)
        try await cluster.deploy(file(3, db, onFailure: "rollback"))
        #expect(cluster.states == ["1 done", "2 failed", "3 failed", "4 done"])
        #expect((cluster.services["shop_db"] != nil) == (state == .running))
        let failure = try #require(cluster.releases[2].failure)
        let exception = state == .running ? ", except for the first start of db" : ""
        #expect(failure.lines.first?.hasSuffix(". shop returns to release 1" + exception) == true)
        #expect(failure.contains("run 'clusterctl volume resolve --discard data task-of-shop'") == (state == .failed))
    }
}
