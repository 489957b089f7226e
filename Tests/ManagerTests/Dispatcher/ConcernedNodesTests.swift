import Model
import Store
import Testing

@testable import Manager

@Suite(.timeLimit(.minutes(10))) struct ConcernedNodesTests {
    @Test func aServiceConcernsNodesOnlyWhenItsLocalPortsChange() async throws {
        let cluster = try await TestCluster()
        try await cluster.addService("web")
        let (_, feed) = cluster.store.watch()
        defer { feed.cancel() }
        for (labels, expected) in [
            (["team": "shop"], ConcernedNodes.none), ([LocalPorts.label: "5432"], .all), ([:], .all),
        ] {
            try await cluster.change(Service.self, "web") { $0.spec.labels = labels }
            var concerned = ConcernedNodes.none
            for event in await feed.nextBatch() ?? [] { concerned.add(event) }
            #expect(concerned == expected)
        }
    }
}
