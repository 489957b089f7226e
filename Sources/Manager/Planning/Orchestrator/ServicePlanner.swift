import Model
import Platform
import Store

/// Runs the planners that decide which tasks of one service should exist, in their order. Pure.
package enum ServicePlanner {
    /// Plans the tasks of the service with this ID, which may have been removed.
    package static func plan(_ id: String, _ draft: inout Draft) {
        if id == ClusterTask.noService { return AttachmentPlan.plan(&draft) }
        ServiceLifetime.removeIfAbandoned(id, &draft)
        if let service = draft.snapshot.get(Service.self, id) {
            RestartSupervisor.plan(service, &draft)
            MovePlanner.plan(service, &draft)
            GroupOrchestrator.unmarkIfLeft(service, &draft)
            if service.spec.isStopped {
                ServiceLifetime.stop(service, &draft)
            } else if service.isRestored == true {
                ServiceLifetime.windDown(service, &draft)
            } else if let member = service.spec.group {
                GroupOrchestrator.plan(service, member, &draft)
                if member.role == .beside { UpdateSupervisor.plan(id, &draft) }
            } else if service.spec.isJob {
                JobOrchestrator.plan(service, &draft)
            } else {
                if service.spec.isGlobal {
                    GlobalOrchestrator.plan(service, &draft)
                } else {
                    ReplicatedOrchestrator.plan(service, &draft)
                }
                if !service.spec.isOneTimeCommand { SleepPlanner.plan(service, &draft) }
                if !service.isHeldBySleep { UpdateSupervisor.plan(id, &draft) }
                DatabaseSuccession.stopRenamed(for: service, &draft)
                MetricLabels.plan(service, &draft)
            }
            LeaderYield.plan(service, &draft)
            LogLabels.plan(service, &draft)
            if let updated = draft.snapshot.get(Service.self, id) { StartGate.plan(updated, &draft) }
        } else {
            orphanTasksOfLostNodes(id, &draft)
        }
        TaskReaper.plan(id, draft.snapshot.get(Service.self, id), &draft)
    }

    /// Tasks of a deleted service on a node that is gone too: nobody will report their end.
    private static func orphanTasksOfLostNodes(_ id: String, _ draft: inout Draft) {
        for task in draft.snapshot.tasks(ofService: id) where !task.status.state.isTerminal {
            guard let nodeID = task.nodeID else { continue }
            if let node = draft.snapshot.get(Node.self, nodeID), !node.status.hasLeft { continue }
            draft.delete(task: task.id)
        }
    }
}
