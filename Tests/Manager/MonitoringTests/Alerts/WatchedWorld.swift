import Model
import Platform
import Store

@testable import ControlAPI
@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

/// A simulated cluster whose alerts are surveyed after each step.
struct WatchedWorld {
    var world: World
    var members: [GroupMember] = []
    var usage = UsageBoard()
    /// Every alert that was ever listed, by its ID.
    private(set) var raised: [String: Alert] = [:]
    private var survey = ClusterSurvey()
    private var tracker = AlertTracker()

    /// - Parameter wantsBackups: false turns off the alert `backup-missing`, which any volume would raise.
    init(seed: UInt64 = 1, nodes: Int = 3, wantsBackups: Bool = false) throws {
        world = try World(seed: seed, nodes: nodes)
        if !wantsBackups { try turnOffReminder() }
    }

    mutating func turnOffReminder() throws {
        let id = world.snapshot.all(Cluster.self)[0].id
        try world.change(Cluster.self, id) { $0.spec.labels = [Label.backupReminder.name: "false"] }
    }

    mutating func findings() -> [Finding] {
        let found = survey.findings(in: world.snapshot, .init(members: members, usage: usage.figures), at: world.now)
        let listed = tracker.list(found, world.snapshot.alertJournal, wall: world.now, now: world.elapsed)
        for finding in listed { raised[finding.alert.id] = finding.alert }
        return listed
    }

    mutating func changeLeader() throws {
        try world.changeLeader()
        (survey, tracker) = (ClusterSurvey(), AlertTracker())
        usage = UsageBoard()
    }

    /// `critical node-down node2` for each listed alert.
    mutating func list() -> [String] {
        findings().map { "\($0.alert.severity) \($0.alert.kind) \($0.alert.object.name)" }
    }

    mutating func run(seconds: Int) throws {
        let end = world.elapsed + .seconds(seconds)
        while world.elapsed < end {
            try world.reconcile()
            try world.stepAgents()
            _ = findings()
        }
    }

    mutating func set(_ nodeID: String, _ state: NodeState) throws {
        world.machines[nodeID]?.isUp = state == .ready
        try world.change(Node.self, nodeID) { $0.status.state = state }
    }

    /// Ends a running task of the service with this error.
    mutating func fail(_ serviceID: String, _ error: String, reason: TaskReason = .exited) throws {
        let now = world.now
        try world.change(ClusterTask.self, world.running(serviceID).min { $0.slot ?? 0 < $1.slot ?? 0 }?.id ?? "") {
            $0.status = TaskStatus(timestamp: now, state: .failed, error: error)
            $0.status.reason = reason
        }
    }
}
