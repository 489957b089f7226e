import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct UsageBoardTests {
    private func task(_ id: String, on node: String) -> ClusterTask {
        ClusterTask(
            id: id, createdAt: start, spec: TaskSpec(containerSpec: nil), serviceID: "web", serviceName: "web", slot: 1,
            nodeID: node)
    }

    @Test func reportsBuildOnEachOther() {
        let board = UsageBoard()
        let (one, two) = (TaskUsage(milliCPUs: 1, memory: 10), TaskUsage(milliCPUs: 2, memory: 20, metric: 3))
        let node = NodeUsage(milliCPUs: 100, memory: 1000)
        board.apply(UsageReport(isWhole: true, node: node, tasks: ["t1": one, "t2": two]), from: "n1")
        board.apply(UsageReport(isWhole: false, tasks: ["t1": two], removed: ["t2"]), from: "n1")
        let figures = board.figures
        #expect(figures.of(task("t1", on: "n1")) == two && figures.of(task("t2", on: "n1")) == nil)
        #expect(figures.of(task("t1", on: "n2")) == nil && figures.of(node: "n1") == node)
        board.apply(UsageReport(isWhole: true), from: "n1")
        #expect(board.figures.of(task("t1", on: "n1")) == nil)
        #expect(figures.of(task("t1", on: "n1")) == two, "who reads has what was there")
        board.forget("n1")
        #expect(board.figures.of(node: "n1") == nil)
    }

    @Test func rowsAreSortedAndBounded() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNode("n1")
            try await api.cluster.addNode("n2", state: .down)
            try await api.cluster.addService("web", replicas: 3)
            try await api.cluster.addTask("t1", node: "n1")
            try await api.cluster.addTask("t2", node: "n1")
            try await api.cluster.addTask("t3", service: "db", node: "n1", state: .complete, desired: .shutdown)
            api.cluster.members.report(
                UsageReport(
                    isWhole: true, node: NodeUsage(milliCPUs: 1500, memory: 1 << 30),
                    tasks: [
                        "t1": TaskUsage(milliCPUs: 100, memory: 9), "t2": TaskUsage(milliCPUs: 250, memory: 5),
                    ]), from: "n1")
            func rows(_ query: [(String, String?)]) async throws -> [UsageRow] {
                try await api.get("/cluster/usage", query: query).decode([UsageRow].self)
            }
            let nodes = try await rows([("sort", "cpu")])
            #expect(nodes.map(\.id) == ["n1", "n2"] && nodes.map(\.nanoCPUs) == [1_500_000_000, nil])
            #expect(nodes.map(\.state) == ["ready", "down"] && nodes.map(\.tasks) == [2, 0])
            #expect(nodes[0].memoryLimit == 8 << 30)
            let service = try #require(try await rows([("of", "services")]).first)
            #expect(service.state == "2/3" && service.nanoCPUs == 350_000_000 && service.memoryBytes == 14)
            #expect(try await rows([("of", "tasks"), ("sort", "cpu")]).map(\.id) == ["t2", "t1"])
            #expect(try await rows([("of", "tasks"), ("sort", "memory"), ("limit", "1")]).map(\.id) == ["t1"])
            for query in [[("of", "x")], [("sort", "x")], [("limit", "-1")]] as [[(String, String?)]] {
                #expect(try await api.get("/cluster/usage", query: query).status == 400)
            }
        }
    }
}
