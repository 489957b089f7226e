import Model
import Platform
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Store

@Suite(.timeLimit(.minutes(15))) struct TimelineDerivationTests {
    @Test func tasksThatEndByThemselvesAreRecordedOnceWithTheirCause() async throws {
        let world = try await TimelineWorld()
        try await world.end("a", as: .failed, code: 3, error: "task: non-zero exit (3)", reason: .exited)
        try await world.cluster.change(ClusterTask.self, "a") { $0.desiredState = .shutdown }
        try await world.end("b", as: .failed, code: 137, error: "out of memory", reason: .outOfMemory) {
            $0.spec.resources = ResourceRequirements(limits: Resources(memoryBytes: 64 << 20))
        }
        try await world.end("c", as: .rejected, error: "No such image: bb:1\nmore")
        try await world.end("d", as: .complete, code: 0)
        try await world.cluster.change(ClusterTask.self, "d") { $0.desiredState = .shutdown }
        try await world.end("stopped", as: .shutdown, code: 143)
        try await world.end("job", as: .complete, code: 0) { $0.jobIteration = ObjectVersion() }
        let entries = world.recorder.take().map(\.entry)
        #expect(
            entries.map(\.text) == [
                "Task web.1 exited with code 3 on n1.",
                "Task web.1 was killed for lack of memory on n1 (its limit is 64 MiB).",
                "Task web.1 could not start on n1: No such image: bb:1.", "Task web.1 exited with code 0 on n1.",
            ])
        #expect(entries.map(\.kind) == ["restart", "out-of-memory", "restart", "restart"])
        #expect(entries.map(\.exitCode) == [3, 137, nil, 0])
        #expect(entries.map(\.severity) == [.warning, .warning, .warning, nil])
        #expect(entries.allSatisfy { $0.stack == "shop" && $0.serviceID == "web" && $0.node == "n1" })
    }

    @Test func finishedMigrationIsNoRestart() async throws {
        let world = try await TimelineWorld()
        try await world.end("never restarted", as: .complete, code: 0) {
            $0.spec.restartPolicy = RestartPolicy(condition: RestartPolicy.Condition.none, maxAttempts: 0)
        }
        try await world.end("without a policy", as: .complete, code: 0)
        try await world.cluster.change(ClusterTask.self, "without a policy") {
            $0.isFinal = true
            $0.desiredState = .shutdown
        }
        #expect(world.recorder.take().map(\.entry.text) == [])
    }

    @Test func eachReportOfKilledWorkersIsRecordedOnce() async throws {
        let world = try await TimelineWorld()
        try await world.end("a", as: .running)
        for count in [1, 1, 3] {
            try await world.cluster.change(ClusterTask.self, "a") { $0.status.memoryKills = count }
        }
        let entries = world.recorder.take().map(\.entry)
        let text = "A process of task web.1 was killed for lack of memory on n1 (the node had none left)."
        #expect(entries.map(\.text) == [text, text + " The total is 3 since the task started."])
        #expect(Set(entries.map(\.id)).count == 2)
    }

    @Test func managersWithDifferentClocksAndStartsDeriveTheSameRecords() async throws {
        let world = try await TimelineWorld()
        try await world.cluster.change(Service.self, "web") { $0.spec.labels?["team"] = "blue" }
        #expect(world.texts() == ["Service web was changed: labels."])
        let late = TimelineRecorder(observing: world.cluster.store, clock: HandClock(), waking: Signal())
        try await world.end("a", as: .failed, code: 1, reason: .exited)
        try await world.cluster.change(Node.self, "n2") { $0.status.state = .down }
        try await world.cluster.change(Service.self, "web") { $0.spec.labels?["team"] = "green" }
        let records = world.recorder.take()
        #expect(records.count == 3 && records == late.take())
        #expect(records[0].audience.labels?["team"] == "blue")
    }

    @Test func aDefaultThatIsSpelledOutIsNoChange() async throws {
        let world = try await TimelineWorld()
        try await world.cluster.change(Service.self, "web") { $0.spec.taskTemplate.forceUpdate = 0 }
        #expect(world.texts().isEmpty)
        try await world.cluster.change(Service.self, "web") { $0.spec.taskTemplate.containerSpec?.user = "app" }
        #expect(world.texts() == ["Service web was changed: other settings."])
    }

    @Test func aWrongClockOfANodeDoesNotMoveAnEntryIntoTheFuture() {
        var task = TimelineWorld.task("a")
        task.status = TaskStatus(timestamp: start + .seconds(86_400), state: .failed)
        #expect(TimelineDerivation.record(ofEnded: task, labels: nil, on: nil)?.entry.time == task.updatedAt)
    }

    @Test func aChangedServiceNamesItsAuthorAndNoValuesOfVariables() async throws {
        let world = try await TimelineWorld()
        try await world.cluster.write { transaction in
            var service = try #require(transaction.get(Service.self, "web"))
            service.spec.taskTemplate.containerSpec?.image = "bb:2"
            service.spec.taskTemplate.containerSpec?.env = ["PASSWORD=s3cret"]
            service.spec.mode = .replicated(3)
            transaction.author = "user jane"
            try transaction.put(service)
        }
        let entry = try #require(world.recorder.take().first).entry
        #expect(
            entry.text
                == "Service web was changed by user jane: image from bb:1 to bb:2, replicas from 1 to 3, variables.")
        #expect(entry.author == "user jane")
    }

    @Test func onlyTheLeaderRecordsTheRemovalOfAService() async throws {
        let world = try await TimelineWorld()
        let leader = TimelineRecorder(observing: world.cluster.store, clock: world.cluster.time, waking: Signal())
        leader.lead(waking: Signal())
        try await world.cluster.write { $0.delete(Service.self, "web") }
        #expect(world.texts().isEmpty && !world.recorder.takeLeaderNews())
        #expect(leader.take().map(\.entry.text) == ["Service web was removed."] && leader.takeLeaderNews())
    }

    @Test(arguments: [false, true])
    func aLostNodeAndTheMoveOfItsTaskAreRecordedButAnElectionIsNot(successorWaits: Bool) async throws {
        let world = try await TimelineWorld()
        let cluster = world.cluster
        try await cluster.write { try $0.put(TimelineWorld.task("old")) }
        for state in [NodeState.unknown, .ready, .down] {
            try await cluster.change(Node.self, "n1") { $0.status.state = state }
        }
        try await cluster.change(ClusterTask.self, "old") { $0.desiredState = .shutdown }
        if successorWaits { try await cluster.write { try $0.put(TimelineWorld.task("new", on: nil)) } }
        var successor = TimelineWorld.task("new", on: "n2")
        successor.status.state = .assigned
        try await cluster.write { try $0.put(successor) }
        try await cluster.change(Node.self, "n1") { $0.status.state = .ready }
        try await cluster.write { try CertificatePolicy.remove("n1", in: &$0) }
        #expect(
            world.texts() == [
                "Node n1 is down.", "Task web.1 moved to n2 because n1 was down.", "Node n1 is back.",
                "Node n1 was removed.",
            ])
    }

    @Test func aReleaseIsRecordedAtItsStartAndAtItsFailure() async throws {
        let world = try await TimelineWorld()
        var release = StackRelease(stack: "shop", number: 4, reason: "push", at: start)
        release.author = "jane"
        release.source = .init(commit: "0123456789abcdef", branch: nil)
        try await world.cluster.write { try $0.put(release) }
        try await world.cluster.change(StackRelease.self, release.id) { $0.state = .settling }
        try await world.cluster.change(StackRelease.self, release.id) {
            ($0.state, $0.failure) = (.failed, "web does not start\nits output")
        }
        #expect(
            world.texts() == [
                "Release 4 of shop was started by jane (push, commit 0123456).",
                "Release 4 of shop has failed: web does not start.",
            ])
    }

    @Test func theEndOfAnAlertKeepsTheAudienceOfItsBeginning() async throws {
        let world = try await TimelineWorld()
        var journal = AlertJournal()
        journal.entries = [.init(Alert(.serviceDegraded, about: .init("service", name: "web"), reason: "0 of 1 run"))]
        try await world.cluster.write { try $0.put(journal) }
        try await world.cluster.change(AlertJournal.self, journal.id) { $0.entries[0].isDelivered["mail"] = true }
        try await world.cluster.change(AlertJournal.self, journal.id) { $0.entries[0].alert.severity = .critical }
        try await world.cluster.write { $0.delete(Service.self, "web") }
        try await world.cluster.change(AlertJournal.self, journal.id) { $0.entries = [] }
        let records = world.recorder.take()
        #expect(
            records.map(\.entry.text) == [
                "The alert service-degraded was raised: 0 of 1 run.",
                "The alert service-degraded became critical: 0 of 1 run.",
                "The alert service-degraded about web is resolved.",
            ])
        #expect(records.allSatisfy { $0.audience.labels == TimelineWorld.labels })
    }

    @Test func backupsDrillsAndMovesAreRecordedWithTheirOutcome() async throws {
        let world = try await TimelineWorld()
        let cluster = world.cluster
        var move = TaskMove(taskID: "a", taskName: "web.1", serviceID: "web", from: "n1", to: "n2", reason: "")
        move.state = .moving
        move.successorID = "b"
        try await cluster.write {
            try $0.put(ClusterBackup(id: "b1", at: start))
            try $0.put(ClusterBackup(id: "b2", at: start))
            try $0.put(Drill(id: "d", of: "shop", at: start))
            try $0.put(
                VolumeOperation(
                    id: "o", .move(converting: [:]), [NodeVolume(name: "db")], from: "n1", to: "n2", at: start))
            try $0.put(Rebalance(createdAt: start, moves: [move]))
        }
        try await cluster.change(ClusterBackup.self, "b1") { $0.phase = .done }
        try await cluster.change(ClusterBackup.self, "b1") { $0.phase = .expired }
        try await cluster.change(ClusterBackup.self, "b2") { ($0.phase, $0.failures) = (.done, [.init("db is busy")]) }
        try await cluster.change(Drill.self, "d") {
            $0.phase = .removing(.init(.failed, reason: "no table", at: start))
        }
        try await cluster.change(Drill.self, "d") { $0.phase = .ended(.init(.failed, reason: "no table", at: start)) }
        try await cluster.change(VolumeOperation.self, "o") { $0.phase = .done }
        try await cluster.change(Rebalance.self, Rebalance.onlyID) { $0.moves[0].state = .done }
        #expect(
            world.texts() == [
                "Backup b1 was made.", "Backup b2 is incomplete: db is busy.",
                "The drill of shop has failed: no table.",
                "The data of db was moved from n1 to n2.", "Task web.1 moved from n1 to n2 to balance the nodes.",
            ])
    }

    @Test func aFloodOfFailedTasksDoesNotDropARelease() async throws {
        let world = try await TimelineWorld()
        var failed = TimelineWorld.task("a")
        failed.status.state = .failed
        let (old, new) = (Row(TimelineWorld.task("a"), version: 1, encoded: []), Row(failed, version: 2, encoded: []))
        let change = Change(table: ClusterTask.table, id: "a", old: old, new: new)
        world.recorder.applied([], Array(repeating: change, count: 2 * TimelineRecorder.waitingLimit), revision: 2)
        try await world.cluster.write {
            try $0.put(StackRelease(stack: "shop", number: 1, reason: "deploy", at: start))
        }
        let records = world.recorder.take()
        #expect(records.count == TimelineRecorder.waitingLimit + 1 && records.last?.entry.release == 1)
    }

    @Test func longTextsAndLabelsAreCutAndShortLabelsStay() {
        let labels = ["team": "red", "page": String(repeating: "x", count: 100_000)]
        let text = "a\u{1b}[2J" + String(repeating: "é", count: 100_000)
        let record = TimelineRecord(.update, key: "", at: start, about: "", for: .init(.service, labels: labels), text)
            .finished()
        #expect(record.audience.labels == ["team": "red"] && record.weight < 2_000)
        #expect(record.entry.text.hasPrefix("a [2J"))
    }
}
