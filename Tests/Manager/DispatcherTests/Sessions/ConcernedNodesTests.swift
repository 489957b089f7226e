import Model
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation
@testable import Store

@Suite(.timeLimit(.minutes(10))) struct ConcernedNodesTests {
    /// A table that declares a rule for its rows and has none stops the test.
    @Test(arguments: Schema.clusterTables.map(\.name)) func changeWakesWhomItsTableDeclares(table: String) {
        let change = Change(table: table, id: "1", old: nil, new: nil)
        var concerned = ConcernedNodes.none
        concerned.add(.changes(revision: 1, [change]))
        #expect((concerned == .all) == change.wakes.contains(.allAgents))
        #expect(Scope(change).isAll == change.wakes.contains(.allPlanners))
        if change.wakes.isEmpty { #expect(concerned == .none && Scope(change) == .none) }
    }

    @Test func aServiceConcernsNodesOnlyWhenItsLocalPortsChange() async throws {
        let cluster = try await TestCluster()
        try await cluster.addService("web")
        let (_, feed) = cluster.store.watch()
        defer { feed.cancel() }
        for (labels, expected) in [
            (["team": "shop"], ConcernedNodes.none), ([Label.localPorts.name: "5432"], .all), ([:], .all),
        ] {
            try await cluster.change(Service.self, "web") { $0.spec.labels = labels }
            var concerned = ConcernedNodes.none
            for event in await feed.nextBatch() ?? [] { concerned.add(event) }
            #expect(concerned == expected)
        }
    }
}
