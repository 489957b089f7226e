import Model
import Testing

@testable import clusterctl

struct CapacityTests {
    @Test func aLossListsWhatGoesDownMovesAndDoesNotFit() {
        var outcome = CapacityReport.Outcome(name: "host1", nodeIDs: ["n1"])
        #expect(Capacity.text(of: outcome) == "  no service is affected\n")
        outcome.servicesDown = ["db", "queue"]
        outcome.routesDown = ["shop.example.com/"]
        outcome.tasks = [
            .init(name: "db.1", fate: .stays, reason: "its data is on host1"),
            .init(name: "queue.1", fate: .noCapacity, reason: "no suitable node"),
            .init(name: "queue.2", fate: .noCapacity, reason: "no suitable node"),
            .init(name: "web.1", fate: .moves, node: "host2"),
        ]
        #expect(
            Capacity.text(of: outcome) == """
                  services down: db, queue
                  routes down: shop.example.com/
                  moves: web.1 to host2
                  does not fit: queue.1, queue.2: no suitable node
                  does not move: db.1: its data is on host1

                """)
    }

    @Test func longListsAreCut() {
        var outcome = CapacityReport.Outcome(name: "host1", nodeIDs: ["n1"])
        outcome.tasks = (1...100).map { .init(name: "web.\($0)", fate: .moves, node: "host2") }
        #expect(
            Capacity.text(of: outcome).hasSuffix(
                "web.12 to host2 and 88 more\n  the tasks that move fit on the other nodes\n"))
    }
}
