import Model
import Store

/// Chooses the tasks that get `TaskData.guardsFirstStart`.
enum FirstStartGuard {
    /// True for the task of a release that is a database server, or that another service awaits as healthy.
    static func applies(to task: ClusterTask, isDatabase: Bool, _ snapshot: Snapshot) -> Bool {
        guard task.followsCompose, let stack = task.labels?[StackLabel.name] else { return false }
        if isDatabase { return true }
        // After an automatic rollback, only an earlier release may have the service.
        return snapshot.indexed(StackRelease.self, by: ReleaseIndex.stack, stack).contains {
            $0.healthyDependencies?.contains(task.serviceName) == true
        }
    }
}
