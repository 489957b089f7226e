import Model
import Store

@testable import Planning

/// Checks what limits the number of tasks: the memory of nodes, priorities, and the bounds of autoscaling.
struct CapacityWatch {
    unowned let simulation: ControlPlaneSimulation

    func check(_ before: Snapshot, _ after: Snapshot) {
        if simulation.kinds.contains(.priorities) {
            for node in after.all(Node.self) { check(node, before, after) }
        }
        guard let scaled = simulation.service(.scaled), let replicas = scaled.spec.replicas,
            let former = before.get(Service.self, scaled.id), replicas != former.spec.replicas
        else { return }
        simulation.reach(.scaledBySchedule)
        if !WorkloadKind.scaleBounds.contains(replicas) { simulation.fail("\(scaled.id) was scaled to \(replicas)") }
    }

    private func check(_ node: Node, _ before: Snapshot, _ after: Snapshot) {
        let tasks = after.tasks(onNode: node.id)
        let reserving = tasks.filter { $0.status.state.isOnNode && $0.spec.resources?.reservations != nil }
        // A task that is only prepared beside the one that it replaces shares its memory. Once it may start, both count.
        let holders = reserving.filter { task in
            task.desiredState == .running || task.status.state > .ready
                || !reserving.contains { $0.id == task.replaces }
        }
        if holders.count > WorkloadKind.reservingTasksPerNode {
            simulation.fail("\(node.id) has no memory for \(holders.map(\.id).joined(separator: " "))")
        }
        for claimant in tasks where before.get(ClusterTask.self, claimant.id)?.displaces == nil {
            guard let displaced = claimant.displaces else { continue }
            simulation.reach(.taskDisplaced)
            // All tasks are of the same size, so one is enough.
            let names = displaced.map { before.get(ClusterTask.self, $0)?.serviceName ?? "" }
            if claimant.serviceName != WorkloadService.high.rawValue || names != [WorkloadService.low.rawValue] {
                simulation.fail("\(claimant.id) of \(claimant.serviceName) displaces tasks of \(names)")
            }
        }
    }
}
