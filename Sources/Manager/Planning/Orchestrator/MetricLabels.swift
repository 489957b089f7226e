import Model
import Store

/// Tells running tasks which metric their service is scaled by: their nodes read it, and a new label replaces no task.
enum MetricLabels {
    static func plan(_ service: Service, _ draft: inout Draft) {
        let wanted = service.spec.labels?[Label.scaleMetric.name]
        let outdated = draft.tasks(of: service.id) {
            $0.desiredState == .running && $0.labels?[Label.scaleMetric.name] != wanted
        }
        for var task in outdated {
            task.labels = task.labels ?? [:]
            task.labels?[Label.scaleMetric.name] = wanted
            draft.put(task)
        }
    }
}
