import Model
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

struct AwaitedImageReportsTests {
    @Test func theAnswerFollowsReportsDisconnectionsAndNodes() async throws {
        let cluster = try await TestCluster()
        for id in ["n1", "n2"] { try await cluster.addNode(id) }
        var awaited = AwaitedImageReports()
        func nodeIDs() -> [String] { awaited.nodeIDs(in: cluster.snapshot) }
        #expect(nodeIDs() == ["n1", "n2"])
        awaited.settle("n1")
        #expect(nodeIDs() == ["n2"])
        try await cluster.change(Node.self, "n2") { $0.status.state = .down }
        #expect(nodeIDs().isEmpty)
        try await cluster.addNode("n3")
        #expect(nodeIDs() == ["n3"])
        awaited.forget("n1")
        #expect(nodeIDs() == ["n1", "n3"])
    }
}
