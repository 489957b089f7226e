import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct VersionCheckTests: RunningDispatcherTests {
    private func register(_ dispatcher: Dispatcher, version: Int?) -> TestLink {
        var description = TestCluster.description("n1")
        description.protocolVersion = version
        let link = connect(dispatcher, "n1")
        link.say(.register(Registration(description: description, dataPathAddress: "192.0.2.1", statuses: [])))
        return link
    }

    @Test(arguments: [nil, ProtocolVersion.oldestAccepted - 1])
    func agentThatIsTooOldGetsNoMessageAndItsNodeShowsTheStepToTake(version: Int?) async throws {
        try await withDispatcher { cluster, dispatcher in
            #expect(await register(dispatcher, version: version).hear() == nil)
            let refused = try #require(cluster.snapshot.get(Node.self, "n1"))
            #expect(refused.problem == ProtocolVersion.refusal(of: "this node", version: version))
            #expect(cluster.snapshot.nodesToUpgrade.map(\.id) == ["n1"])
            #expect(await register(dispatcher, version: version).hear() == nil)
            #expect(cluster.snapshot.get(Node.self, "n1")?.version == refused.version, "a retry writes nothing")

            _ = try #require(await register(dispatcher, version: ProtocolVersion.oldestAccepted).assignments())
            #expect(cluster.snapshot.get(Node.self, "n1")?.problem == nil)
        }
    }

    @Test func lastReleaseJoinsAndIsPromotedOnlyDuringAnUpgrade() async throws {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        let last: Int = ProtocolVersion.oldestAccepted
        let isAccepted = { (version: Int) in cluster.snapshot.refusal(ofNewMember: "n2", version: version) == nil }
        let versions: [Int] = [last - 1, last, ProtocolVersion.current, ProtocolVersion.current + 1]
        #expect(versions.map(isAccepted) == [false, false, true, true])
        try await cluster.change(Node.self, "n1") { $0.description.protocolVersion = last }
        #expect(versions.map(isAccepted) == [false, true, true, true])

        var node = try #require(cluster.snapshot.get(Node.self, "n1"))
        try NodeRoleChange.check(promotionOf: node, in: cluster.snapshot)
        node.description.protocolVersion = last - 1
        #expect(throws: HTTPError.self) { try NodeRoleChange.check(promotionOf: node, in: cluster.snapshot) }
    }
}
