import Model
import Store
import Testing

@testable import ManagerTestSupport

struct RoomForBothTests {
    @Test func taskThatMayStartAlreadyGetsNoNodeBesideItsPredecessor() throws {
        var web = try UpdatedService(.replicated(1), update: UpdateConfig(order: "start-first"), nodes: 1)
        try web.world.change(Node.self, "node1") { $0.status.state = .unknown }
        try web.update {
            $0.taskTemplate.containerSpec?.image = "bb:2"
            $0.taskTemplate.placement = Placement(maxReplicas: 1)
        }
        try web.world.reconcile()
        try web.world.change(Node.self, "node1") { $0.status.state = .ready }
        try web.until("the end") {
            $0.state == "completed"
        } check: {
            #expect($0.world.snapshot.tasks(onNode: "node1").count { $0.desiredState == .running } <= 1)
        }
    }
}
