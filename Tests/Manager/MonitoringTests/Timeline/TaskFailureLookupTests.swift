import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct TaskFailureLookupTests {
    private func lookup(_ world: TimelineWorld, _ records: [TimelineRecord], as tokenID: String? = nil) throws
        -> TaskFailureLookup
    {
        var history = TimelineHistory()
        history.add(records, at: start)
        let view = try AccessView(world.cluster.snapshot, tokenID: tokenID)
        return TaskFailureLookup(TimelineQuery(view: view), in: history)
    }

    @Test func aTaskIsFoundInTheStateOrInTheTimelineAndOnlyByItsTeam() async throws {
        let world = try await TimelineWorld()
        for (id, state) in [
            ("task-1", TaskState.failed), ("task-2", .failed), ("exited", .complete), ("stopped", .shutdown),
        ] {
            world.cluster.time.advance(by: .seconds(1))
            try await world.end(id, as: state, code: state == .failed ? 1 : 0) {
                $0.spec.restartPolicy = RestartPolicy(condition: .any, maxAttempts: 0)
            }
        }
        let policy = AccessPolicy(rules: [.init(kind: .any, access: .read, labels: ["team=blue"])])
        try await world.cluster.write {
            try $0.put(AccessToken(id: "t", createdAt: start, name: "t", hash: "", policy: policy))
        }
        let records = world.recorder.take()
        let (ofState, ofOtherTeam) = (try lookup(world, []), try lookup(world, records, as: "t"))
        #expect(throws: HTTPError.self) { try ofState.end(of: "stopped") }
        try await world.cluster.write { transaction in
            for task in transaction.snapshot.all(ClusterTask.self) { transaction.delete(ClusterTask.self, task.id) }
            transaction.delete(Service.self, "web")
        }
        for lookup in [ofState, try lookup(world, records)] {
            #expect(try lookup.end(of: "task-1") == records[0])
            #expect(try lookup.end(of: "web") == records[1])
            #expect(try lookup.end(of: "exi") == records[2])
            #expect(throws: Refusal.self) { try lookup.end(of: "task") }
        }
        for reference in ["task-1", "web", "exi"] {
            #expect(throws: Refusal.self) { try ofOtherTeam.end(of: reference) }
        }
    }

    @Test func theChangesBeforeAnEndKeepTheReleaseAndTheLastUpdate() async throws {
        let world = try await TimelineWorld()
        try await world.cluster.change(Service.self, "web") { $0.spec.mode = .replicated(2) }
        try await world.cluster.change(Node.self, "n1") { $0.spec.availability = .pause }
        world.cluster.time.advance(by: .seconds(7_200))
        try await world.cluster.change(Node.self, "n1") { $0.spec.availability = .active }
        try await world.cluster.change(Node.self, "n2") { $0.status.state = .down }
        world.cluster.time.advance(by: .seconds(100))
        try await world.end("earlier", as: .failed)
        try await world.end("last", as: .failed)
        let others =
            [
                TimelineWorld.record(.release, 7_201, about: "shop"),
                TimelineWorld.record(.release, 7_301, about: "shop"),
            ]
            + (7_210..<7_260).map { TimelineWorld.record(.restart, $0, about: "db", isRepetitive: true) }
        let lookup = try lookup(world, world.recorder.take() + others)
        let changes = lookup.changes(before: try lookup.end(of: "last")).map(\.text)
        #expect(
            changes.prefix(3) == [
                "Service web was changed: replicas from 1 to 2.", "Node n1 was activated.", "release of shop at 7201.",
            ])
        #expect(changes.count == TaskFailureLookup.Limits.changes && changes.last == "restart of db at 7259.")
    }
}
