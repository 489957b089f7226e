import Model
import Store

/// Tells running tasks the present labels of their service. These decide who may read the lines that a task writes from now on, and a
/// change of labels replaces no task.
enum LogLabels {
    static func plan(_ service: Service, _ draft: inout Draft) {
        let wanted = LogOwner.labels(of: service.spec.labels)
        let outdated = draft.tasks(of: service.id) { task in
            guard task.desiredState <= .running else { return false }
            if let present = task.serviceLabels { return present != wanted }
            return task.labels != service.spec.labels && LogOwner.labels(of: task.labels) != wanted
        }
        for var task in outdated {
            task.serviceLabels = wanted
            draft.put(task)
        }
    }
}
