import Model
import Store
import Testing

@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

@Suite struct SettlingTests {
    private func nodes(ready: Int, doubted: Int) -> [Node] {
        (0..<(ready + doubted)).map { number in
            var node = TestCluster.node("n\(number)")
            if number >= ready { node.status = NodeStatus(state: .unknown, because: .leaderChanged) }
            return node
        }
    }

    @Test func singleNodeWaitsForNoOthers() {
        var settling = Settling()
        settling.look(at: nodes(ready: 0, doubted: 1), now: .seconds(1))
        #expect(settling.wait(at: .seconds(1)) == nil, "nothing fits anywhere, and the task may say so")
        settling.look(at: nodes(ready: 1, doubted: 0), now: .seconds(2))
        #expect(settling.wait(at: .seconds(2)) == nil)
    }

    @Test func theFirstToComeDoesNotGetEverything() {
        var settling = Settling()
        settling.look(at: nodes(ready: 0, doubted: 3), now: .zero)
        settling.look(at: nodes(ready: 1, doubted: 2), now: .seconds(4))
        #expect(settling.wait(at: .seconds(4)) == Settling.quiet)
        settling.look(at: nodes(ready: 2, doubted: 1), now: .milliseconds(4_400))
        #expect(settling.wait(at: .milliseconds(4_600)) == .milliseconds(300))
        settling.look(at: nodes(ready: 3, doubted: 0), now: .milliseconds(4_700))
        #expect(settling.wait(at: .milliseconds(4_700)) == nil)
    }

    @Test func absentNodeIsNotAwaited() {
        var settling = Settling()
        settling.look(at: nodes(ready: 1, doubted: 1), now: .zero)
        #expect(settling.wait(at: .zero) == Settling.quiet, "one was here before the first look")
        settling.look(at: nodes(ready: 1, doubted: 1), now: .milliseconds(400))
        #expect(settling.wait(at: Settling.quiet) == nil)
    }

    @Test func manyThatComeSlowlyAreNotWaitedForEither() {
        var settling = Settling()
        settling.look(at: nodes(ready: 0, doubted: 100), now: .zero)
        for second in 1...20 {
            settling.look(at: nodes(ready: second, doubted: 100 - second), now: .milliseconds(second * 400))
        }
        #expect(settling.wait(at: .milliseconds(2_399)) == .milliseconds(1))
        #expect(settling.wait(at: .milliseconds(8_000)) == nil)
    }

    @Test func drainedOrJustAdmittedNodeIsNotAwaited() {
        var settling = Settling()
        var nodes = nodes(ready: 1, doubted: 2)
        nodes[1].spec.availability = .drain
        nodes[2].status.note(.joined)
        settling.look(at: nodes, now: .zero)
        #expect(settling.wait(at: .zero) == nil)
    }

    /// The look at everything that its arrival asks for may come later.
    @Test func theFirstToComeDoesNotGetAllOfAServiceThatChanges() throws {
        var world = try World(seed: 7, nodes: 3)
        try world.changeLeader()
        try world.reconcile()
        let now = world.now
        let spec = ServiceSpec(
            name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")), mode: .replicated(6))
        try world.commit { try $0.put(Service(id: "web", createdAt: now, spec: spec)) }
        try world.change(Node.self, "node1") { $0.status = NodeStatus(state: .ready, address: "192.0.2.1") }
        let draft = world.reconciler.plan(
            world.snapshot, .services(["web"]), now: now, monotonic: world.elapsed, identifiers: world.ids)
        let states = draft.snapshot.tasks(ofService: "web").map(\.status.state)
        #expect(states == Array(repeating: .pending, count: 6))
    }
}
