import Model
import Planning
import Platform

/// Where the tasks of a service show their metrics, by the labels `martlet.metrics.port` and `martlet.metrics.path`.
struct MetricsPage {
    private static let portLabel = "martlet.metrics.port"
    private static let pathLabel = "martlet.metrics.path"
    private static let pathBytes = 500

    let port: UInt16
    /// Nil for the path that Prometheus is configured with.
    let path: String?

    /// Nil for a service without these labels.
    ///
    /// - Throws: `Refusal` if a label is wrong.
    init?(_ spec: ServiceSpec) throws(Refusal) {
        let path = spec.labels?[Self.pathLabel]
        guard let text = spec.labels?[Self.portLabel] else {
            if path != nil { throw Refusal(.invalid, "the label \(Self.pathLabel) needs the label \(Self.portLabel)") }
            return nil
        }
        guard let port = UInt16(text), port > 0 else {
            throw Refusal(.invalid, "the label \(Self.portLabel) must be a port such as 9100, not '\(text.prefix(60))'")
        }
        if let path,
            !path.hasPrefix(bytes: "/") || path.utf8.count > Self.pathBytes
                || !path.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !"?#".utf8.contains($0) })
        {
            throw Refusal(
                .invalid,
                "the label \(Self.pathLabel) must be a path without a query, such as /metrics, not '\(path.prefix(60))'"
            )
        }
        self.port = port
        self.path = path
    }
}
