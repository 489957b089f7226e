import Model
import Platform
import Store
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring

struct MemberFindingsTests {
    /// The reasons of the alerts, some seconds after these reports of silent nodes.
    private func reasons(_ silent: [String: [String]], after seconds: Int = 10, down: String? = nil) throws -> [String]
    {
        var cluster = try WatchedWorld(nodes: 4)
        if let down { try cluster.set(down, .down) }
        var reports = ClusterSurvey.Reports()
        for (nodeID, others) in silent { reports.brokenPaths.note(silent: others, from: nodeID, at: .zero) }
        reports.now = .seconds(seconds)
        return MemberFindings(snapshot: cluster.world.snapshot).all(reports).map(\.alert.reason)
    }

    @Test func brokenPathIsOneAlertThatNamesThePair() throws {
        let silent = ["node1": ["node2"], "node2": ["node1"]]
        #expect(try reasons(silent) == ["containers on node1 cannot reach those on node2"])
        #expect(try reasons(silent, after: 9).isEmpty)
    }

    @Test func pathThatLosesLargePacketsIsOneAlertAboutTheMTU() throws {
        var reports = ClusterSurvey.Reports()
        reports.narrowPaths.note(silent: ["node2"], from: "node1", at: .zero)
        reports.narrowPaths.note(silent: ["node1"], from: "node2", at: .zero)
        reports.now = .seconds(10)
        let found = MemberFindings(snapshot: try WatchedWorld().world.snapshot).all(reports)
        let text = try #require(found.first?.alert.text)
        #expect(found.count == 1 && text.hasPrefix("large packets between containers on node1 and those on node2"))
        #expect(text.contains("Lower the MTU"))
    }

    @Test(arguments: [("node1", "a copy of node1"), ("removed", "a former manager")])
    func excludedMachineIsAnAlertThatSaysWhatToDo(nodeID: String, words: String) throws {
        var reports = ClusterSurvey.Reports()
        reports.excluded = [ExcludedMachine(nodeID: nodeID, address: "192.0.2.77")]
        let found = MemberFindings(snapshot: try WatchedWorld(nodes: 1).world.snapshot).all(reports)
        let reason = try #require(found.first?.alert.reason)
        #expect(found.count == 1 && reason.hasPrefix("the machine at 192.0.2.77 is \(words)"))
        #expect(reason.contains("clusterctl leave --force"))
    }

    @Test func nodeThatNobodyReachesIsOneAlertUnlessItIsDown() throws {
        let silent = ["node1": ["node3"], "node2": ["node3"], "node4": ["node3"]]
        #expect(try reasons(silent) == ["containers on node3 cannot reach those on node1, node2, node4"])
        #expect(try reasons(silent, down: "node3").isEmpty)
    }
}
