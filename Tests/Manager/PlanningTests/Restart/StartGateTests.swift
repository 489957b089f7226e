import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct StartGateTests {
    /// Whether a task in `ready` starts, whose predecessor was told to stop so long ago and has not stopped.
    ///
    /// - Parameters:
    ///   - error: by which the time of day was set meanwhile.
    ///   - prepare: changes the predecessor, and adds to the cluster.
    private func starts(
        after wait: Duration, clockIsSetBy error: Duration = .zero,
        _ prepare: @Sendable (inout ClusterTask, inout Transaction) throws -> Void = { _, _ in }
    ) async throws -> Bool {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addService("web")
        try await cluster.addTask("old", node: "n1", state: .running, desired: .shutdown)
        try await cluster.addTask("new", node: "n1", state: .ready, desired: .ready)
        try await cluster.write { transaction in
            guard var old = transaction.get(ClusterTask.self, "old") else { return }
            try prepare(&old, &transaction)
            try transaction.put(old)
        }
        var reconciler = Reconciler()
        let identifiers = SeededIdentifiers(seed: 1)
        var draft: Draft?
        for elapsed in [Duration.zero, wait] {
            draft = reconciler.plan(
                cluster.snapshot, .all, now: start + elapsed + error, monotonic: elapsed, identifiers: identifiers)
        }
        return draft?.snapshot.get(ClusterTask.self, "new")?.desiredState == .running
    }

    @Test func aPredecessorIsWaitedForAndNotForEver() async throws {
        #expect(try await !starts(after: .zero))
        #expect(try await !starts(after: .seconds(60)))
        #expect(try await starts(after: .seconds(80)))
    }

    /// What runs before the stop signal has as much time as the container itself.
    @Test func commandsBeforeTheStopHaveTheirTime() async throws {
        let prepare: @Sendable (inout ClusterTask, inout Transaction) throws -> Void = { old, _ in
            old.spec.containerSpec?.stopGracePeriod = 100_000_000_000
            old.spec.containerSpec?.preStop = [ContainerHook(["backup"])]
        }
        #expect(try await !starts(after: .seconds(250), prepare))
        #expect(try await starts(after: .seconds(270), prepare))
    }

    /// Tasks that use the predecessor's network stop before it does.
    @Test func membersHaveTheirTime() async throws {
        let prepare: @Sendable (inout ClusterTask, inout Transaction) throws -> Void = { old, transaction in
            var member = ClusterTask(
                id: "member", createdAt: start, spec: old.spec, serviceID: "side", serviceName: "side", slot: 1,
                nodeID: "n1", desiredState: .shutdown)
            member.status.state = .running
            member.spec.containerSpec?.stopGracePeriod = 100_000_000_000
            member.mainTask = MainTask(old)
            try transaction.put(member)
        }
        #expect(try await !starts(after: .seconds(160), prepare))
        #expect(try await starts(after: .seconds(180), prepare))
    }

    /// The leader before had another time of day: the wait is the same.
    @Test(arguments: [-86_400, 3_600]) func theWaitDoesNotDependOnTheTimeOfDay(error: Int) async throws {
        #expect(try await !starts(after: .seconds(60), clockIsSetBy: .seconds(error)))
        #expect(try await starts(after: .seconds(80), clockIsSetBy: .seconds(error)))
    }
}
