import Model

@testable import Dispatcher
@testable import ManagerTestSupport

/// What suites need that talk to a running dispatcher.
protocol RunningDispatcherTests {}

extension RunningDispatcherTests {
    /// A leader's dispatcher over a cluster of two nodes with a task on each, until `body` returns.
    func withDispatcher(
        _ body: @escaping @Sendable (TestCluster, Dispatcher) async throws -> Void
    ) async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1", address: "192.0.2.1")
        try await cluster.addNode("n2", address: "192.0.2.2")
        try await cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
        try await cluster.addService("web", networks: ["app"])
        try await cluster.addTask("t1", node: "n1", state: .assigned, addresses: ["app": "10.1.0.3/24"])
        try await cluster.addTask("t2", node: "n2", addresses: ["app": "10.1.0.4/24"])
        let dispatcher = Dispatcher(
            store: cluster.store, proposer: cluster.proposer, clock: cluster.time, members: cluster.members,
            logs: LogBroker())
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await dispatcher.run() }
            try await body(cluster, dispatcher)
            group.cancelAll()
        }
    }

    /// An agent's connection, served in the background.
    func connect(_ dispatcher: Dispatcher, _ nodeID: String, isStuck: Bool = false) -> TestLink {
        let link = TestLink(isStuck: isStuck)
        // Ends with the link, which the dispatcher closes at its end.
        Task {
            try? await dispatcher.serve(link, nodeID: nodeID)
            link.close()
        }
        return link
    }
}
