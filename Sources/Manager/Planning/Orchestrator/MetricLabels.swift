import Model
import Store

/// Tells running tasks which metric their service is scaled by: their nodes read it, and a new label replaces no task.
enum MetricLabels {
    static func plan(_ service: Service, _ draft: inout Draft) {
        let wanted = service.spec.labels?[ScaleMetric.label]
        let outdated = draft.tasks(of: service.id) {
            $0.desiredState == .running && $0.labels?[ScaleMetric.label] != wanted
        }
        for var task in outdated {
            task.labels = task.labels ?? [:]
            task.labels?[ScaleMetric.label] = wanted
            draft.put(task)
        }
    }
}
