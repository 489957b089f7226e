import Model
import Store

@testable import ManagerTestSupport
@testable import Planning

/// Holds what runs on the machines against what the managers want at that moment.
struct ContainerWatch {
    struct Running {
        let taskID: String
        let nodeID: String
    }

    private unowned let simulation: ControlPlaneSimulation
    private(set) var running: [String: Running] = [:]
    /// Tasks whose node was down before they had ended. The managers do not wait for those.
    private(set) var lost: Set<String> = []
    private var stopping: [String: UInt64] = [:]
    private(set) var starts = 0
    private var begun: Set<String> = []
    private var restarted: Set<String> = []
    /// The starts that nodes have made without a manager.
    private(set) var restarts = 0

    init(_ simulation: ControlPlaneSimulation) { self.simulation = simulation }

    mutating func look(at state: Snapshot) {
        for node in state.all(Node.self) where node.status.state == .down {
            lost.formUnion(state.tasks(onNode: node.id).filter { !$0.status.state.isTerminal }.map(\.id))
        }
    }

    /// The locks of a task end with its record, so that must outlive its container. A container that its node has restarted is a new process,
    /// and the report of the earlier exit may still be on its way.
    func check(_ before: Snapshot, _ after: Snapshot) {
        for id in running.keys.sorted() where !restarted.contains(id) {
            guard before.get(ClusterTask.self, id)?.status.state.isTerminal == false,
                after.get(ClusterTask.self, id)?.status.state.isTerminal != false
            else { continue }
            simulation.fail("\(id) would lose its locks while its container runs")
        }
    }

    mutating func began(_ taskID: String, on nodeID: String) {
        starts += 1
        simulation.note("\(taskID) runs on \(nodeID)")
        let state = simulation.state.snapshot
        guard let task = state.get(ClusterTask.self, taskID) else {
            return simulation.fail("\(taskID) runs on \(nodeID), and the managers know no such task")
        }
        // A node that restarts a task has no manager. The managers may have heard of its end, and have replaced it.
        if !begun.insert(taskID).inserted {
            lost.insert(taskID)
            restarted.insert(taskID)
            restarts += 1
            if task.jobIteration != nil { simulation.fail("\(taskID) of a job is restarted by \(nodeID)") }
        } else {
            simulation.groups.began(task)
        }
        if !lost.contains(taskID) { checkRoom(for: task, state) }
        running[taskID] = Running(taskID: taskID, nodeID: nodeID)
    }

    /// A slot has one container at a time, or two where its service starts new tasks first. A member of a group has so many for each
    /// main task. A job has no more than may run at once, those of the run before included.
    private func checkRoom(for task: ClusterTask, _ state: Snapshot) {
        func check(_ others: [ClusterTask], most: Int) {
            guard others.count >= most else { return }
            let names = others.map { "\($0.id) on \($0.nodeID ?? "-")" }.joined(separator: ", ")
            simulation.fail("\(task.id) of \(task.serviceID) runs on \(task.nodeID ?? "-") beside \(names)")
        }
        let key = Slot.key(of: task)
        let others = state.tasks(ofService: task.serviceID).filter { running[$0.id] != nil && !isLost($0.id) }
        // In a blue-green update, each side may move.
        let isSideBySide = state.get(Service.self, task.serviceID)?.spec.isBlueGreen == true
        let staying = others.filter { !isSideBySide || !state.hasSuccessor($0) }
        check(
            staying.filter { Slot.key(of: $0) == key && $0.mainTask?.id == task.mainTask?.id },
            most: simulation.startFirst.contains(task.serviceID) ? 2 : 1)
        guard let atOnce = state.get(Service.self, task.serviceID)?.spec.completions?.atOnce else { return }
        check(others.filter { Slot.key(of: $0)?.run == key?.run }, most: atOnce)
    }

    private func isLost(_ taskID: String) -> Bool {
        if lost.contains(taskID) { return true }
        // The grace period, and a minute: see `StartGate`.
        return stopping[taskID].map { simulation.time.now - $0 > 60_000_000_000 } ?? false
    }

    /// A worker stops what the managers want stopped, and nothing else.
    mutating func isToStop(_ taskID: String) {
        guard running[taskID] != nil else { return }
        stopping[taskID] = simulation.time.now
        guard let task = simulation.state.snapshot.get(ClusterTask.self, taskID) else { return }
        if task.desiredState <= .running, !task.status.state.isTerminal {
            simulation.fail("\(taskID) is stopped on \(task.nodeID ?? "-"), and nobody wants that")
        }
    }

    mutating func ended(_ taskID: String) {
        simulation.note("\(taskID) has ended")
        running[taskID] = nil
        stopping[taskID] = nil
    }
}
