import ContainerTestSupport
import DockerAPI
import Engine
import Foundation
import Glibc
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Agent

@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct WorkerTests {
    @Test("assignments become containers in sandboxes, and what goes from the set goes from the node")
    func assignments() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node)
        let long = makeTask("sleep 600")
        let short = makeTask("exit 0")
        let broken = makeTask("exit 0", image: "no/such:image")
        await worker.apply(
            AssignmentSet(sequence: 1, tasks: [long, short, broken], networkState: NetworkState(revision: 5)))
        try await eventually { await taskState(worker, long.id) == .running }
        try await eventually { await taskState(worker, short.id) == .complete }
        try await eventually { await taskState(worker, broken.id) == .rejected }
        #expect(networking.applied.withLock { $0 } == [5])
        try await eventually { networking.sandboxes == [long.id] }
        let statuses = await worker.tasks()
        let reason = statuses.first { $0.id == broken.id }?.status.error
        #expect(reason?.hasPrefix("No such image: no/such:image on this node. Run 'clusterctl image load'") == true)
        let record = try await node.engine.find("web.1.\(long.id)")
        #expect(record.specification.labels["com.docker.swarm.service.name"] == "web")
        #expect(statuses.first { $0.id == long.id }?.status.containerStatus?.containerID == record.id)

        var stopping = long
        stopping.desiredState = .shutdown
        await worker.apply(AssignmentChanges(sequence: 2, updatedTasks: [stopping]))
        try await eventually { await taskState(worker, long.id) == .shutdown }
        try await eventually { networking.sandboxes.isEmpty }
        #expect(await node.engine.list().count == 2)

        await worker.apply(AssignmentSet(sequence: 3, tasks: [], networkState: NetworkState(revision: 6)))
        try await eventually { await worker.tasks().isEmpty }
        #expect(await node.engine.list().isEmpty)
        await node.close()
    }

    @Test func onlyATaskWithTheLabelGetsADiscoveryTokenAndKeepsItAfterARestart() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (first, networking) = try await openWorker(node)
        let plain = makeTask("sleep 600")
        var task = makeTask("sleep 600")
        task.spec.containerSpec?.labels = [Label.discovery.name: "true"]
        task.spec.containerSpec?.env = ["CONSUL_HTTP_TOKEN=chosen"]
        await first.apply(AssignmentSet(sequence: 1, tasks: [task, plain], networkState: NetworkState(revision: 1)))
        for id in [task.id, plain.id] { try await eventually { await taskState(first, id) == .running } }
        let tokens = networking.tokens.withLock { $0 }
        let environment = try await node.engine.record(task.containerID).specification.environment
        #expect(tokens.map(\.count) == [32])
        #expect(environment.filter { $0.hasPrefix("CONSUL_HTTP_TOKEN") } == tokens.map { "CONSUL_HTTP_TOKEN=\($0)" })

        let (second, again) = try await openWorker(node)
        #expect(again.tokens.withLock { $0 } == tokens)
        await second.stopAll()
        try await eventually { await second.tasks().isEmpty }
        await node.close()
    }

    @Test("a task that was removed while the node was away is reported as ended")
    func removedUnseen() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node)
        for state in [TaskState.assigned, .accepted, .preparing, .ready, .starting, .running] {
            var task = makeTask("sleep 600", desired: .remove)
            task.status.state = state
            await worker.apply(AssignmentSet(sequence: 1, tasks: [task], networkState: NetworkState(revision: 1)))
            try await eventually { await taskState(worker, task.id) == .shutdown }
            await worker.apply(AssignmentSet(sequence: 2, tasks: [], networkState: NetworkState(revision: 1)))
            try await eventually { await worker.tasks().isEmpty }
        }
        #expect(networking.sandboxes.isEmpty)
        #expect(await node.engine.list().isEmpty)
        await node.close()
    }

    @Test func tasksThatAreGivenUpBeforeTheirTurnGetNoContainers() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node)
        let tasks = (0..<64).map { _ in makeTask("sleep 600") }
        await worker.apply(AssignmentSet(sequence: 1, tasks: tasks, networkState: NetworkState(revision: 1)))
        let stopped = tasks.map { task in
            var task = task
            task.desiredState = .shutdown
            return task
        }
        await worker.apply(AssignmentChanges(sequence: 2, updatedTasks: stopped))
        try await eventually { await worker.tasks().allSatisfy { $0.status.state == .shutdown } }
        #expect(await node.engine.list().count < tasks.count)
        try await eventually { networking.sandboxes.isEmpty }
        await node.close()
    }

    @Test("a member shares the network namespace and the host name of its main task, and stops before it")
    func members() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node)
        let main = makeTask("trap 'exit 0' TERM; while :; do sleep 0.02; done")
        var beside = makeTask("trap 'sleep 0.3; exit 0' TERM; echo up; while :; do sleep 0.02; done")
        beside.mainTask = MainTask(main)
        beside.spec.containerSpec?.stopGracePeriod = 600_000_000_000
        await worker.apply(AssignmentSet(sequence: 1, tasks: [main], networkState: NetworkState(revision: 1)))
        try await eventually { await taskState(worker, main.id) == .running }
        await worker.apply(AssignmentChanges(sequence: 2, updatedTasks: [beside]))
        try await eventually { await taskState(worker, beside.id) == .running }
        // From now on it heeds the signal.
        try await eventually { try await node.output(Worker.containerID(beside.id)) == ["stdout: up"] }
        let records = [main, beside].map { Worker.containerID($0.id) }
        let first = try await node.engine.record(records[0])
        let second = try await node.engine.record(records[1])
        let pids = [first, second].compactMap(\.process?.pid)
        let namespaces = try pids.map {
            try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\($0)/ns/net")
        }
        #expect(namespaces.count == 2 && namespaces[0] == namespaces[1])
        #expect(second.specification.hostname == String(first.id.prefix(12)))
        #expect(networking.sandboxes == [main.id])

        let (again, _) = try await openWorker(node)
        #expect(await taskState(again, beside.id) == .running)
        let stopping = [main, beside].map { task in
            var task = task
            task.desiredState = .shutdown
            return task
        }
        await again.apply(AssignmentChanges(sequence: 3, updatedTasks: stopping))
        try await eventually { await taskState(again, main.id) == .shutdown }
        #expect(await taskState(again, beside.id) == .shutdown)
        try await eventually { networking.sandboxes.isEmpty }
        let late = makeTask("exit 0")
        var orphan = late
        orphan.mainTask = beside.mainTask
        await again.apply(AssignmentChanges(sequence: 4, updatedTasks: [orphan]))
        try await eventually { await taskState(again, orphan.id) == .rejected }
        #expect(await again.tasks().first { $0.id == orphan.id }?.status.error?.contains("has exited") == true)
        await node.close()
    }

    @Test("a task with a health check runs once it is healthy, also for a new worker, and fails when it is unhealthy")
    func health() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (first, _) = try await openWorker(node)
        var task = makeTask("trap 'exit 0' TERM; while :; do sleep 0.02; done")
        task.spec.containerSpec?.healthcheck = HealthCheck(
            test: ["CMD-SHELL", "cat /well"], interval: 100_000_000, timeout: 600_000_000_000,
            startPeriod: 3_600_000_000_000,
            startInterval: 100_000_000, retries: 1)
        await first.apply(AssignmentSet(sequence: 1, tasks: [task], networkState: NetworkState(revision: 1)))
        let id = Worker.containerID(task.id)
        try await eventually { await first.tasks().first?.status.failedCheck?.contains("/well") == true }
        #expect(await taskState(first, task.id) == .starting)
        let (second, _) = try await openWorker(node)
        #expect(await taskState(second, task.id) == .starting)
        let well = "\(node.folder.path)/data/containers/\(id)/root/well"
        try Files.write(well, [])
        try await eventually { await taskState(second, task.id) == .running }
        try Files.unlink(well)
        try await eventually { await taskState(second, task.id) == .failed }
        let error = await second.tasks().first?.status.error
        #expect(error?.contains("unhealthy container: cat: can't open '/well'") == true)
        await node.close()
    }

    @Test func commandsRunAfterTheStartAndBeforeTheStopOfATask() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node)
        // What it writes at its end shows what was there before.
        var task = makeTask("trap 'cat /said; exit 0' TERM; touch /up; while :; do sleep 0.02; done")
        task.spec.containerSpec?.stopGracePeriod = 600_000_000_000
        // It heeds the signal once it runs.
        let waiting = ContainerHook(["sh", "-c", "while [ ! -e /up ]; do sleep 0.02; done"])
        var greeting = ContainerHook(["sh", "-c", "echo $WORD $(id -u) $(pwd) >/tmp/hook"])
        greeting.user = "33"
        greeting.directory = "/tmp"
        greeting.environment = ["WORD=hello"]
        task.spec.containerSpec?.postStart = [waiting, greeting, ContainerHook(["cp", "/tmp/hook", "/said"])]
        task.spec.containerSpec?.preStop = [
            ContainerHook(["false"]), ContainerHook(["sh", "-c", "echo late >>/said"]),
        ]
        var failing = makeTask("sleep 600")
        failing.spec.containerSpec?.postStart = [ContainerHook(["sh", "-c", "echo no database; exit 3"])]
        await worker.apply(
            AssignmentSet(sequence: 1, tasks: [task, failing], networkState: NetworkState(revision: 1)))
        try await eventually { await taskState(worker, task.id) == .running }
        try await eventually { await taskState(worker, failing.id) == .failed }
        let error = await worker.tasks().first { $0.id == failing.id }?.status.error
        #expect(error == "task: post_start: 'sh -c echo no database; exit 3' exited with code 3: no database")
        task.desiredState = .shutdown
        await worker.apply(AssignmentChanges(sequence: 2, updatedTasks: [task]))
        try await eventually { await taskState(worker, task.id) == .shutdown }
        // Like `docker compose`, it runs no further command behind one that has failed.
        #expect(try await node.output(Worker.containerID(task.id)) == ["stdout: hello 33 /tmp"])
        await node.close()
    }

    @Test func dumpIsLoadedOnceAndOnlyWhenItsServerIsHealthy() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node)
        var slow = makeTask("sleep 0.5; touch /up; sleep 600")
        slow.spec.containerSpec?.healthcheck = HealthCheck(
            test: ["CMD-SHELL", "test -e /up"], interval: 100_000_000, timeout: 600_000_000_000,
            startPeriod: 3_600_000_000_000, startInterval: 100_000_000, retries: 1)
        slow.changeData { $0.load = "test -e /up" }
        // A second run would succeed, on top of the row of the first.
        var failing = makeTask("sleep 600")
        failing.changeData { $0.load = "test -e /row && exit 0; touch /row; exit 3" }
        await worker.apply(AssignmentSet(sequence: 1, tasks: [slow, failing], networkState: NetworkState(revision: 1)))
        try await eventually { await taskState(worker, slow.id) == .running }
        try await eventually { await taskState(worker, failing.id) == .failed }
        #expect(
            await worker.tasks().first { $0.id == failing.id }?.status.error?.hasSuffix("exited with code 3") == true)
        await node.close()
    }

    @Test func taskThatAUserStopsHasTheReasonStopped() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, _) = try await openWorker(node)
        let server = makeTask("trap 'exit 0' TERM; echo up; while true; do sleep 0.1; done")
        let work = makeTask("true")
        await worker.apply(AssignmentSet(sequence: 1, tasks: [server, work], networkState: NetworkState(revision: 1)))
        try await eventually { await taskState(worker, server.id) == .running }
        try await eventually { try await node.output(Worker.containerID(server.id)) == ["stdout: up"] }
        _ = try await node.engine.stop(Worker.containerID(server.id), grace: .seconds(600))
        for task in [server, work] { try await eventually { await taskState(worker, task.id) == .complete } }
        let stopped = await worker.tasks().filter { $0.status.reason == .stopped }.map(\.id)
        #expect(stopped == [server.id])
        await node.close()
    }

    @Test("a new worker goes on where the last one was, without managers")
    func restart() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (first, networking) = try await openWorker(node)
        let task = makeTask("sleep 600")
        let waiting = makeTask("sleep 600", desired: .ready)
        await first.apply(
            AssignmentSet(sequence: 1, tasks: [task, waiting], networkState: NetworkState(revision: 9)))
        try await eventually { await taskState(first, task.id) == .running }
        try await eventually { await taskState(first, waiting.id) == .ready }
        let pid = try await node.engine.record(Worker.containerID(task.id)).process

        let (second, again) = try await openWorker(node)
        #expect(again.applied.withLock { $0 } == [9])
        #expect(await taskState(second, task.id) == .running)
        #expect(await taskState(second, waiting.id) == .ready)
        #expect(try await node.engine.record(Worker.containerID(task.id)).process == pid)
        #expect(networking.sandboxes == [task.id, waiting.id].sorted())
        try await node.engine.kill(Worker.containerID(task.id), signal: SIGKILL)
        try await eventually { await taskState(second, task.id) == .failed }
        await second.stopAll()
        try await eventually { await second.tasks().isEmpty }
        await node.close()
    }

    @Test(
        "tasks get their secrets from memory; a daemon that starts again waits for a manager, and stops nothing meanwhile"
    )
    func secrets() async throws {
        let value = "hunter2-\(Identifier.random())"
        let node = try await TestNode.open(try TestFolder())
        let (first, _) = try await openWorker(node)
        let using = { (script: String, desired: TaskState) in
            var task = makeTask(script, desired: desired)
            task.spec.containerSpec?.secrets = [
                FileReference(secretID: "s1", secretName: "db", file: .init(name: "db"))
            ]
            return task
        }
        let (running, waiting) = (using("sleep 600", .running), using("cat /run/secrets/db; sleep 600", .ready))
        let files = [AssignedFile(id: "s1", content: Base64Bytes(Array(value.utf8)))]
        await first.take(files)
        await first.apply(
            AssignmentSet(
                sequence: 1, tasks: [running, waiting], networkState: NetworkState(revision: 9), files: ["s1"]))
        try await eventually { await taskState(first, running.id) == .running }
        try await eventually { await taskState(first, waiting.id) == .ready }
        for database in ["tasks.db", "containers.db"] {
            let path = "\(node.folder.path)/data/\(database)"
            let bytes = try Files.read(path) + (Files.exists(path + "-wal") ? Files.read(path + "-wal") : [])
            let text = String(decoding: bytes, as: UTF8.self)
            #expect(text.contains(running.id) && !text.contains(value), "\(database)")
        }

        let (second, _) = try await openWorker(node)
        #expect(await taskState(second, running.id) == .running)
        var wanted = waiting
        wanted.desiredState = .running
        await second.apply(AssignmentChanges(sequence: 2, updatedTasks: [wanted]))
        try await eventually {
            await second.tasks().first { $0.id == waiting.id }?.status.message?.hasPrefix("waiting for a manager")
                == true
        }
        await second.take(files)
        await second.apply(
            AssignmentSet(
                sequence: 1, tasks: [running, wanted], networkState: NetworkState(revision: 9), files: ["s1"]))
        try await eventually { await taskState(second, waiting.id) == .running }
        try await eventually { try await node.output(Worker.containerID(waiting.id)) == ["stdout: " + value] }
        #expect(await taskState(second, running.id) == .running)

        // One that the cluster does not have ends the task that wants it, with the reason.
        var lost = using("sleep 600", .running)
        lost.spec.containerSpec?.secrets?[0].secretID = "nowhere"
        await second.apply(AssignmentChanges(sequence: 2, updatedTasks: [lost]))
        try await eventually { await taskState(second, lost.id) == .rejected }
        #expect(await second.tasks().first { $0.id == lost.id }?.status.error == "secret not found: db")
        await second.stopAll()
        try await eventually { await second.tasks().isEmpty }
        #expect(try Files.list(node.folder.path + "/run/files").isEmpty)
        await node.close()
    }

    @Test("managers that came back from an older backup count from there")
    func restoredManagers() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (worker, networking) = try await openWorker(node)
        for revision: UInt64 in [5, 3, 4] {
            await worker.apply(
                AssignmentSet(sequence: 1, tasks: [], networkState: NetworkState(revision: revision)))
        }
        #expect(networking.applied.withLock { $0 } == [5, 0, 3, 4])
        await node.close()
    }
}
