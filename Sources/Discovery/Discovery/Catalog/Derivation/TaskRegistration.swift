import Model
import Platform

/// A task as an instance in the catalog. Names, tags and metadata come from the service's labels, the container's
/// labels and its variables: see `ServiceSettings`.
struct TaskRegistration {
    /// One way to reach the task, and whether it is to be used.
    struct Instance {
        let service: CatalogService
        let check: CatalogCheck
    }

    /// The parts of a service that its instances depend on. The whole service would be copied for each task.
    struct Origin {
        let name: String?
        let labels: [String: String]
        let ports: [PortConfig]?
        let serving: ServingVersions?

        init(_ service: Service) {
            (name, labels) = (service.spec.name, service.spec.labels ?? [:])
            (ports, serving) = (service.endpoint.ports, service.serving)
        }
    }

    let task: ClusterTask
    let service: Origin?
    /// Its node's name in the catalog.
    let nodeName: String
    /// For placeholders in variables; see `needsNode`.
    let node: NodeDescription?

    /// Whether the task's settings may say something of its node.
    static func needsNode(_ task: ClusterTask) -> Bool {
        task.spec.containerSpec?.env?.contains { $0.hasPrefix(bytes: ServiceSettings.prefix) } ?? false
    }

    /// Whether it is in the catalog: from when it has a node until it is to stop, which is before it is told so. Not while it is on
    /// standby.
    static func isListed(_ task: ClusterTask, of service: Origin?) -> Bool {
        task.serviceID != ClusterTask.noService && task.spec.attachment == nil && task.desiredState == .running
            && service?.serving?.serves(task) != false
            && (TaskState.assigned...TaskState.running).contains(task.status.state)
    }

    /// One instance for each published port, or one if there is none. A job without ports serves nobody, and would wake
    /// all watches of the list of services; nor does what has no network.
    var instances: [Instance] {
        let settings = settings
        let all = ports
        guard !all.isEmpty else {
            let isIgnored =
                task.jobIteration != nil || task.spec.hasNoNetwork || settings.value("ignore", port: nil) != nil
            return isIgnored ? [] : [instance(nil, isOneOfSeveral: false, settings)]
        }
        let ports = all.filter { settings.value("ignore", port: $0.targetPort) == nil }
        return ports.map { instance($0, isOneOfSeveral: ports.count > 1, settings) }
    }

    private func instance(
        _ port: PortConfig?, isOneOfSeveral: Bool, _ settings: ServiceSettings
    ) -> Instance {
        let target = port?.targetPort
        let transport = port?.transport ?? .tcp
        var id = task.containerName
        let serviceName = service?.name ?? task.serviceName
        if isOneOfSeveral, let port {
            id += ":\(port.publishedPort ?? 0)" + (transport == .tcp ? "" : ":\(transport.rawValue)")
        }
        let tags = settings.tags(port: target) + (transport == .tcp ? [] : [transport.rawValue])
        let service = CatalogService(
            node: nodeName, id: id,
            name: settings.name(port: target, isOneOfSeveral: isOneOfSeveral, or: serviceName) ?? serviceName,
            tags: tags, address: port == nil ? ownAddress : "",
            port: Int(port?.publishedPort ?? 0), meta: meta(port: target, settings), taskID: task.id)
        return Instance(service: service, check: check(of: service))
    }

    private func check(of service: CatalogService) -> CatalogCheck {
        let isHealthy = task.status.state == .running && task.status.isUnhealthy != true
        let output = isHealthy ? "running" : task.status.state == .running ? "unhealthy" : "not running yet"
        return CatalogCheck(
            node: nodeName, id: CatalogCheck.usualPrefix + service.id, name: "State of the task",
            status: isHealthy ? .passing : .critical, output: output, serviceID: service.id, serviceName: service.name,
            serviceTags: service.tags)
    }

    // MARK: Addresses and ports

    /// Published ports, by the container's port.
    private var ports: [PortConfig] {
        let host = (task.ports ?? []).filter { $0.publishMode == .host }
        let ingress = (service?.ports ?? task.ports ?? []).filter { ($0.publishMode ?? .ingress) == .ingress }
        return (host + ingress).filter { ($0.publishedPort ?? 0) > 0 }.sorted { left, right in
            (left.targetPort, left.publishedPort ?? 0, left.transport?.rawValue ?? "")
                < (right.targetPort, right.publishedPort ?? 0, right.transport?.rawValue ?? "")
        }
    }

    /// On its first network; empty if it is on none, which is its node's.
    private var ownAddress: String {
        let own = (task.networksAttachments ?? []).first {
            ![Network.ingressName, Network.proxyName].contains($0.network.spec.name)
        }
        return own?.addresses.first.map { String($0.cut(byte: "/").before) } ?? ""
    }

    // MARK: Settings of the author

    private var settings: ServiceSettings {
        let container = task.spec.containerSpec
        let variables = (container?.env ?? []).filter { $0.hasPrefix(bytes: ServiceSettings.prefix) }
        return ServiceSettings(
            environment: variables.map(expanded), labels: [container?.labels ?? [:], service?.labels ?? [:]])
    }

    private func expanded(_ variable: String) -> String {
        guard variable.contains(byte: "{"), let nodeID = task.nodeID else { return variable }
        return TaskPlaceholders(task, nodeID: nodeID, node: node).expand(variable: variable)
    }

    /// The service's labels, and all settings that have no meaning here.
    private func meta(port: UInt32?, _ settings: ServiceSettings) -> [String: String] {
        let labels = (service?.labels ?? [:]).filter { !$0.key.hasPrefix(bytes: ServiceSettings.prefix) }
        return labels.merging(settings.meta(port: port)) { $1 }
    }
}
