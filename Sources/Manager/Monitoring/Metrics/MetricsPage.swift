import Model
import Planning
import Platform

/// Where the tasks of a service show their metrics, by the labels `martlet.metrics.port` and `martlet.metrics.path`.
struct MetricsPage {
    let port: UInt16
    /// Nil for the path that Prometheus is configured with.
    let path: String?

    /// Nil for a service without these labels.
    ///
    /// - Throws: `Refusal` for a path without a port.
    init?(_ spec: ServiceSpec) throws(Refusal) {
        path = Label.metricsPath.value(in: spec.labels)
        guard let port = Label.metricsPort.value(in: spec.labels).flatMap({ UInt16($0) }) else {
            if path == nil { return nil }
            throw Refusal(.invalid, "the label \(Label.metricsPath) needs the label \(Label.metricsPort)")
        }
        self.port = port
    }
}
