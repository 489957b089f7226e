import Model
import Store
import TestSupport
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

@Suite(.timeLimit(.minutes(10)), .besideOthers) struct PlacementExplanationTests {
    @Test func tooManyTasksToDisplaceAreNamedAsTheReason() throws {
        var world = try World(seed: 5, nodes: 1)
        try world.add("web", replicas: 8, memory: 1)
        try world.settle()
        try world.add("queue", labels: ["martlet.priority": "75"], memory: 6)
        try world.settle()
        #expect(world.running("web").count == 8)
        let report = try PlacementExplanation(AccessView(world.snapshot, tokenID: nil), "queue").report()
        #expect(
            report.nodes.first?.reasons.last
                == "6 tasks of lower priority would have to stop, and one task displaces at most 5")
    }
}
