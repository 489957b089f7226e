import Model
import RouteLabels

extension RouteSet {
    /// The routes of a service `web` with these labels, in a cluster that reads Traefik's labels.
    init(_ labels: [String: String], onContainers: [String: String] = [:], readsTraefik: Bool = true) {
        var spec = ServiceSpec(
            name: "web", labels: labels, taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "app:1")))
        spec.taskTemplate.containerSpec?.labels = onContainers
        var settings = ProxySettings()
        settings.readsTraefikLabels = readsTraefik
        self.init(of: spec, settings)
    }

    /// The same for lines `NAME=VALUE`.
    init(lines: String) {
        let pairs = lines.split(separator: "\n").map {
            $0.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        }
        self.init(Dictionary(pairs.map { ($0[0], $0.last ?? "") }) { $1 })
    }
}
