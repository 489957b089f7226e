import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Backups
@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

struct ReportFindingsTests {
    private static let problem = #"{"problems":[{"id":"lag","text":"it lags","critical":true}]}"#
    private static let archived = ["martlet.backup.archived": "/data"]

    private var cluster: WatchedWorld

    init() throws {
        cluster = try WatchedWorld()
    }

    private mutating func deploy(_ labels: [String: String] = [:]) throws {
        try cluster.world.add("db") {
            $0.mode = .replicated(2)
            $0.taskTemplate.containerSpec?.mounts = [
                Mount(type: .volume, source: "data-{{.Task.Slot}}", target: "/data")
            ]
            $0.labels = labels.merging(["martlet.report": "state"]) { $1 }
        }
        try cluster.world.settle()
        try #require(cluster.world.running("db").count == 2)
    }

    /// - Parameter slot: nil for all tasks.
    private func report(_ line: String, slot: Int? = nil) {
        for task in cluster.world.running("db") where task.slot == slot ?? task.slot {
            let run = ReportRun(hasSucceeded: true, text: line)
            cluster.usage.note(run, of: task.id, from: task.nodeID ?? "", at: cluster.world.now)
        }
    }

    private func archive(age: Int, drill: String = "") -> String {
        #"{"archive":{"target":"s3://b","until":"\#(cluster.world.now + .seconds(-age))"}\#(drill)}"#
    }

    private var state: ArchiveStatus.State? {
        let overview = ArchiveOverview(cluster.world.snapshot, cluster.usage.figures.reports, at: cluster.world.now)
        return cluster.world.snapshot.get(Service.self, "db").flatMap(overview.status(of:))?.state
    }

    @Test mutating func aProblemOfSeveralTasksIsOneAlertThatSurvivesANewLeader() throws {
        try deploy()
        report(Self.problem)
        #expect(cluster.list() == ["critical service-problem db"])
        var journal = AlertJournal()
        journal.entries = cluster.findings().map { .init($0.alert) }
        try cluster.world.commit { try $0.put(journal) }
        try cluster.changeLeader()
        #expect(cluster.list() == ["critical service-problem db"])
        report("{}")
        #expect(cluster.list().isEmpty)
    }

    @Test mutating func aReportThatIsNotRenewedExpiresWithItsArchive() throws {
        try deploy(Self.archived)
        report(archive(age: 0))
        #expect(state == .ok)
        cluster.world.elapsed += .seconds(41)
        #expect(state == .unknown)
        #expect(cluster.list().isEmpty)
        cluster.world.elapsed += .seconds(60)
        #expect(cluster.list() == ["warning service-problem db"])
        cluster.world.elapsed += .seconds(240)
        #expect(cluster.list().sorted() == ["warning backup-failed db", "warning service-problem db"])
    }

    @Test mutating func theWorstTaskStandsForAnArchive() throws {
        try deploy(Self.archived)
        report(archive(age: 0))
        report(archive(age: 301), slot: 2)
        #expect(state == .stalled)
        #expect(cluster.list() == ["warning backup-failed db"])
        report(#"{"archive":{"target":"s3://b"}}"#, slot: 2)
        #expect(state == .empty)
        report("corrupt", slot: 2)
        #expect(state == .unknown)
    }

    @Test mutating func followersDoNotVouchForAnArchive() throws {
        try deploy(Self.archived.merging(["martlet.leader": "tcp:1"]) { $1 })
        report(archive(age: 0))
        #expect(state == .unknown)
    }

    @Test(arguments: [(1, true, false), (1, false, true), (9, true, true)])
    mutating func aFailedOrOldDrillIsAnAlert(days: Int, passed: Bool, isAlert: Bool) throws {
        try deploy(Self.archived)
        let time = cluster.world.now + .seconds(-days * 86_400)
        report(archive(age: 0, drill: #","drill":{"time":"\#(time)","passed":\#(passed)}"#))
        #expect(cluster.list() == (isAlert ? ["warning drill-failed db"] : []))
    }
}
