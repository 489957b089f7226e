import Model
import Platform
import Raft
import Store

@testable import Dispatcher

/// Plays the election of a service with a leader check, and checks where the service's name leads.
struct LeaderWatch {
    static let labels = [
        Label.ready.name: "tcp:1", Label.leader.name: "tcp:2",
        Label.handover.name: #"["handover"]"#,
    ]

    private unowned let simulation: ControlPlaneSimulation
    /// The task that has the lock.
    private var holder: String?
    /// Until when tasks pass the leader check without the lock, fail the readiness check, or do not take the lock. By task ID.
    private var pretending: [String: UInt64] = [:]
    private var busy: [String: UInt64] = [:]
    private var resting: [String: UInt64] = [:]
    /// When a task last passed the leader check, and when another one made a newer claim.
    private var passed: [String: UInt64] = [:]
    private var superseded: [String: UInt64] = [:]
    private var endpoints: NetworkEndpoints?

    init(_ simulation: ControlPlaneSimulation) { self.simulation = simulation }

    private var now: UInt64 { simulation.time.now }

    // MARK: The program

    mutating func passes(_ check: TaskCheck, in taskID: String, running: Set<String>) -> Bool {
        if check.probe == .tcp(port: 1) { return busy[taskID] ?? 0 <= now }
        if holder.map(running.contains) != true, resting[taskID] ?? 0 <= now { holder = taskID }
        guard holder == taskID || pretending[taskID] ?? 0 > now else { return false }
        passed[taskID] = now
        return true
    }

    mutating func handOver(from taskID: String) {
        simulation.note("\(taskID) hands over")
        simulation.reach(.leaderHandedOver)
        if holder == taskID { holder = nil }
        resting[taskID] = now + 5_000_000_000
    }

    /// The task takes the lock, or for some seconds pretends to have it or is busy.
    mutating func disturb(_ taskID: String) {
        let end = now + simulation.random.below(10_000_000_000)
        switch simulation.random.below(3) {
        case 0: holder = taskID
        case 1: pretending[taskID] = end
        default: busy[taskID] = end
        }
    }

    // MARK: The checks

    mutating func check(_ before: Snapshot, _ after: Snapshot) {
        guard let service = simulation.service(.elected) else { return }
        let claims = after.tasks(ofService: service.id).filter(\.claimsLeadership).map(\.id)
        let earlier = claims.filter { before.get(ClusterTask.self, $0)?.claimsLeadership == true }
        if earlier.count < claims.count { for id in earlier { superseded[id] = now } }

        let current = NetworkEndpoints(after, after: endpoints)
        endpoints = current
        let backends = current["appnet"].filter { $0.serviceID == service.id && $0.isReady }.map(\.taskID)
        if backends.count > 1 { simulation.fail("the name of \(service.id) leads to \(backends)") }
        guard let id = backends.first else { return }
        simulation.reach(.leaderChosen)
        if !claims.contains(id) || after.get(ClusterTask.self, id)?.status.failedReadiness != nil {
            simulation.fail("\(id) gets traffic, and fails a check")
        }
        if passed[id] ?? 0 < superseded[id] ?? 0 { simulation.fail("\(id) leads again without a new check") }
    }

    /// Nil if the name leads to the holder of the lock, and all other tasks follow.
    func difference(of service: Service, running: [ClusterTask]) -> String? {
        let own = NetworkEndpoints(simulation.state.snapshot, after: nil)["appnet"].filter {
            $0.serviceID == service.id
        }
        let backends = own.filter(\.isReady).map(\.taskID)
        guard backends == [holder ?? ""] else { return "\(service.id) leads to \(backends), not to \(holder ?? "-")" }
        return own.count { $0.role == .follower } == running.count - 1 ? nil : "\(service.id) lacks followers"
    }
}
