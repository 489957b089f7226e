import Model
import Platform

/// How the tasks of one version of a service appear in the catalog. Names, tags and metadata come from the service's labels, the
/// container's labels and its variables: see `ServiceSettings`. They are worked out once, for the first of these tasks.
struct TaskRegistration {
    /// One way to reach the task, and whether it is to be used.
    struct Instance {
        let service: CatalogService
        let check: CatalogCheck
    }

    /// The parts of a service that its instances depend on. The whole service would be copied for each task.
    struct Origin: Equatable {
        let name: String?
        let labels: [String: String]
        let ports: [PortConfig]?
        let serving: ServingVersions?

        init(_ service: Service) {
            (name, labels) = (service.spec.name, service.spec.labels ?? [:])
            (ports, serving) = (service.endpoint.ports, service.serving)
        }
    }

    /// The state of a task that is in the catalog.
    enum Health {
        case starting, running, unhealthy

        /// The output of the task's check.
        var text: String { self == .starting ? "not running yet" : self == .running ? "running" : "unhealthy" }

        /// Nil unless the task is in the catalog: from when it has a node until it is to stop, which is before it is told so.
        init?(_ task: ClusterTask) {
            let state = task.status.state
            guard task.desiredState == .running, state >= .assigned, state <= .running,
                task.serviceID != ClusterTask.noService
            else { return nil }
            self = state != .running ? .starting : task.status.isUnhealthy == true ? .unhealthy : .running
        }
    }

    let service: Origin?
    /// The task that it was worked out for.
    private let task: ClusterTask
    /// Whether its variables have placeholders, so that it fits no other task.
    private var hasPlaceholders = false
    /// The instances without node, address and task. Their IDs lack the container's name.
    private var templates: [CatalogService] = []
    /// The container's port for each of them; 0 for none.
    private var targetPorts: [Int] = []

    /// Gives one instance for each published port, or one if there is none. A job without ports serves nobody, and would wake
    /// all watches of the list of services; nor does what has no network.
    ///
    /// - Parameter node: read only for placeholders in variables.
    init(like task: ClusterTask, service: Origin?, node: @autoclosure () -> NodeDescription?) {
        self.task = task
        self.service = service
        let spec = task.spec
        guard spec.attachment == nil else { return }
        var variables = (spec.containerSpec?.env ?? []).filter { $0.hasPrefix(bytes: ServiceSettings.prefix) }
        hasPlaceholders = variables.contains { $0.contains(byte: "{") }
        if hasPlaceholders, let nodeID = task.nodeID {
            let placeholders = TaskPlaceholders(task, nodeID: nodeID, node: node())
            variables = variables.map { $0.contains(byte: "{") ? placeholders.expand(variable: $0) : $0 }
        }
        let settings = ServiceSettings(
            environment: variables, labels: [spec.containerSpec?.labels ?? [:], service?.labels ?? [:]])
        let all = ports
        let listed = all.filter { settings.value("ignore", port: $0.targetPort) == nil }
        for port in listed { templates.append(template(port, isOneOfSeveral: listed.count > 1, settings)) }
        targetPorts = listed.isEmpty ? [0] : listed.map { Int($0.targetPort) }
        if all.isEmpty, task.jobIteration == nil, !spec.hasNoNetwork, settings.value("ignore", port: nil) == nil {
            templates = [template(nil, isOneOfSeveral: false, settings)]
        }
    }

    /// Whether it also describes another task of its service.
    func fits(_ other: ClusterTask) -> Bool { !hasPlaceholders && Self.haveSameSettings(task, other) }

    /// Whether the catalog shows both states of a task alike. It compares all that this type reads of a task.
    static func looksSame(_ old: ClusterTask?, _ new: ClusterTask?) -> Bool {
        let health = old.flatMap { Health($0) }
        guard health == new.flatMap({ Health($0) }) else { return false }
        guard health != nil, let old, let new else { return true }
        return old.nodeID == new.nodeID && old.serviceID == new.serviceID && old.slot == new.slot
            && old.specVersion == new.specVersion && old.networksAttachments == new.networksAttachments
            && old.labels == new.labels && haveSameSettings(old, new)
    }

    private static func haveSameSettings(_ left: ClusterTask, _ right: ClusterTask) -> Bool {
        left.serviceName == right.serviceName && left.ports == right.ports && left.jobIteration == right.jobIteration
            && left.sharedSpec == right.sharedSpec
    }

    /// The instances of a task that it fits.
    ///
    /// - Parameter node: the name of the task's node in the catalog.
    func instances(of task: ClusterTask, _ health: Health, on node: String) -> [Instance] {
        let addresses = task.networkAddresses
        return zip(templates, targetPorts).map { template, targetPort in
            var service = template
            service.node = node
            service.id = template.id.isEmpty ? task.containerName : task.containerName + template.id
            service.taskID = task.id
            // An empty address is the node's.
            if service.port == 0 { service.address = addresses.first?.address ?? "" }
            service.networks = InstanceNetworks(addresses, port: targetPort)
            let check = CatalogCheck(
                node: node, id: CatalogCheck.usualPrefix + service.id, name: "State of the task",
                status: health == .running ? .passing : .critical, output: health.text, serviceID: service.id,
                serviceName: service.name, serviceTags: service.tags)
            return Instance(service: service, check: check)
        }
    }

    private func template(_ port: PortConfig?, isOneOfSeveral: Bool, _ settings: ServiceSettings) -> CatalogService {
        let target = port?.targetPort
        let transport = port?.transport ?? .tcp
        let serviceName = service?.name ?? task.serviceName
        let suffix = ":\(port?.publishedPort ?? 0)" + (transport == .tcp ? "" : ":\(transport.rawValue)")
        return CatalogService(
            node: "", id: isOneOfSeveral ? suffix : "",
            name: settings.name(port: target, isOneOfSeveral: isOneOfSeveral, or: serviceName) ?? serviceName,
            tags: settings.tags(port: target) + (transport == .tcp ? [] : [transport.rawValue]),
            port: Int(port?.publishedPort ?? 0), meta: meta(port: target, settings))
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

    // MARK: Settings of the author

    /// The service's labels, and all settings that have no meaning here.
    private func meta(port: UInt32?, _ settings: ServiceSettings) -> [String: String] {
        let labels = (service?.labels ?? [:]).filter { !$0.key.hasPrefix(bytes: ServiceSettings.prefix) }
        return labels.merging(settings.meta(port: port)) { $1 }
    }
}
