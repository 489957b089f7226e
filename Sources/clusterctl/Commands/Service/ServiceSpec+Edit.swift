import Compose
import Model
import Platform

extension ServiceSpec {
    /// The options that `edit(with:)` reads.
    static let editOptions: [Syntax.Option] =
        [
            .value("image", "IMAGE", "New image"),
            .value("replicas", "N", "New number of tasks"),
            .value(
                "args", "COMMAND",
                "New command. Arguments are separated by spaces; for others put the command after '--'"),
            .flag("force", "Restart all tasks even if nothing changes, with the image that its tag points to now"),
            .repeated("env-add", short: "e", "KEY=VALUE", "Environment variable to add or change"),
            .repeated("env-file", "FILE", "Add or change the environment variables of a file"),
            .repeated("env-rm", "KEY", "Environment variable to remove"),
            .repeated("label-add", short: "l", "KEY=VALUE", "Service label to add or change"),
            .repeated("label-rm", "KEY", "Service label to remove"),
            .repeated("container-label-add", "KEY=VALUE", "Container label to add or change"),
            .repeated("container-label-rm", "KEY", "Container label to remove"),
            .repeated("constraint-add", "EXPR", "Placement constraint to add"),
            .repeated("constraint-rm", "EXPR", "Placement constraint to remove"),
            .repeated("network-add", "NETWORK", "Network to connect to"),
            .repeated("network-rm", "NETWORK", "Network to disconnect from"),
            .repeated("publish-add", short: "p", "PORTS", "Port to publish"),
            .repeated("publish-rm", "TARGET", "Container port to stop publishing"),
            .repeated("mount-add", short: "v", "MOUNT", "Mount to add"),
            .repeated("mount-rm", "TARGET", "Mount to remove, by its path in the container"),
        ] + RouteArguments.editOptions + fileEditOptions

    /// Changes what the command line names and leaves the rest.
    ///
    /// - Parameter networks: names by ID. A service knows its networks by ID, and its user by name.
    /// - Throws: `UsageError` that names the option.
    mutating func edit(with arguments: Arguments, networks: [String: String] = [:]) throws(UsageError) {
        if let replicas = try arguments.integer("replicas", in: 0...Stack.mostReplicas) {
            try scale(to: UInt64(replicas))
        }
        if arguments.flag("force") { taskTemplate.forceUpdate = (taskTemplate.forceUpdate ?? 0) &+ 1 }
        try editContainer(arguments)
        try editPolicies(arguments)
        labels = try UpdateArguments.labels(try Self.edited(labels, arguments, "label"), arguments)
        labels = try RouteArguments.labels(labels, arguments)
        if let priority = try arguments.integer("priority", in: 0...100) {
            labels = (labels ?? [:]).merging([Label.priority.name: "\(priority)"]) { $1 }
        }
        try editEndpoint(arguments)
        try editNetworks(arguments, names: networks)
    }

    /// - Throws: `UsageError` where the service has no number of replicas.
    mutating func scale(to replicas: UInt64) throws(UsageError) {
        if mode?.global != nil || mode?.globalJob != nil {
            throw UsageError(
                "\(name ?? "the service") is a global service with one task on every node and cannot be scaled")
        }
        guard let job = mode?.replicatedJob else {
            mode = .replicated(replicas)
            return
        }
        mode = .replicatedJob(total: replicas, atOnce: job.maxConcurrent ?? 1)
    }

    private mutating func editContainer(_ arguments: Arguments) throws(UsageError) {
        guard var container = taskTemplate.containerSpec else { return }
        if let image = arguments.value("image") {
            container.image = image
        } else if arguments.flag("force") {
            // The tag alone: the managers look up which image it means now.
            container.image = PinnedImage(container.image).withoutManifest
        }
        if let args = arguments.value("args") { container.args = args.split(byte: " ").map(String.init) }
        if !arguments.trailing.isEmpty { container.args = arguments.trailing }
        if arguments.flag("env-add") || arguments.flag("env-rm") {
            let replaced = Set((arguments.values("env-rm") + arguments.values("env-add")).map(Self.key))
            container.env =
                (container.env ?? []).filter { !replaced.contains(Self.key($0)) } + arguments.values("env-add")
        }
        container.healthcheck = try HealthArguments.parse(arguments, previous: container.healthcheck)
        container.labels = try Self.edited(container.labels, arguments, "container-label")
        if arguments.flag("mount-add") || arguments.flag("mount-rm") {
            var mounts = (container.mounts ?? []).filter { mount in
                !arguments.values("mount-rm").contains { $0.hasSameBytes(as: mount.target) }
            }
            for word in arguments.values("mount-add") {
                let mount = try MountArgument.parse(word)
                mounts.removeAll { $0.target.hasSameBytes(as: mount.target) }
                mounts.append(mount)
            }
            container.mounts = mounts
        }
        taskTemplate.containerSpec = container
    }

    private mutating func editPolicies(_ arguments: Arguments) throws(UsageError) {
        if let wanted = try Self.resources(arguments) {
            var resources = taskTemplate.resources ?? ResourceRequirements()
            resources.limits = Self.merged(resources.limits, wanted.limits)
            resources.reservations = Self.merged(resources.reservations, wanted.reservations)
            taskTemplate.resources = resources
        }
        if let wanted = try Self.restartPolicy(arguments) {
            var policy = taskTemplate.restartPolicy ?? RestartPolicy()
            policy.condition = wanted.condition ?? policy.condition
            policy.delay = wanted.delay ?? policy.delay
            policy.maxAttempts = wanted.maxAttempts ?? policy.maxAttempts
            policy.window = wanted.window ?? policy.window
            taskTemplate.restartPolicy = policy
        }
        updateConfig = try UpdateArguments.edited(updateConfig, "update", arguments)
        rollbackConfig = try UpdateArguments.edited(rollbackConfig, "rollback", arguments)
        if let driver = try Self.logDriver(arguments) {
            // Another driver has other options.
            let kept = driver.name == nil || driver.name == taskTemplate.logDriver?.name ? taskTemplate.logDriver : nil
            taskTemplate.logDriver = LogDriver(
                name: driver.name ?? kept?.name ?? "json-file",
                options: (kept?.options ?? [:]).merging(driver.options ?? [:]) { $1 })
        }
        if arguments.flag("constraint-add") || arguments.flag("constraint-rm") {
            var placement = taskTemplate.placement ?? Placement()
            let removed = Set(arguments.values("constraint-rm") + arguments.values("constraint-add"))
            placement.constraints =
                (placement.constraints ?? []).filter { !removed.contains($0) } + arguments.values("constraint-add")
            taskTemplate.placement = placement
        }
    }

    private mutating func editEndpoint(_ arguments: Arguments) throws(UsageError) {
        guard arguments.flag("publish-add") || arguments.flag("publish-rm") else { return }
        var endpoint = endpointSpec ?? EndpointSpec(mode: .vip)
        var ports = endpoint.ports ?? []
        for word in arguments.values("publish-rm") {
            guard let target = UInt32(word) else {
                throw arguments.invalid("publish-rm", word, "a container port from 1 to 65535")
            }
            ports.removeAll { $0.targetPort == target }
        }
        var added: [PortConfig] = []
        for word in arguments.values("publish-add") { added += try PortArgument.parse(word) }
        ports.removeAll { port in added.contains { Self.replaces($0, port) } }
        for port in added where !ports.contains(port) { ports.append(port) }
        endpoint.ports = ports
        endpointSpec = endpoint
    }

    /// An added port moves its target, or gives its published port another one.
    private static func replaces(_ new: PortConfig, _ old: PortConfig) -> Bool {
        guard (new.transport ?? .tcp) == (old.transport ?? .tcp) else { return false }
        let published = new.publishedPort ?? 0
        return new.targetPort == old.targetPort || published != 0 && published == old.publishedPort
    }

    /// Warnings of published ports that `--publish-add` closes. Docker's option would keep them.
    func movedPorts(since former: ServiceSpec, by arguments: Arguments) -> [String] {
        let (ports, removed) = (endpointSpec?.ports ?? [], arguments.values("publish-rm"))
        return (former.endpointSpec?.ports ?? []).compactMap { old in
            guard let published = old.publishedPort, published != 0, !removed.contains("\(old.targetPort)"),
                !ports.contains(where: {
                    $0.publishedPort == published && ($0.transport ?? .tcp) == (old.transport ?? .tcp)
                })
            else { return nil }
            let suffix = old.transport == .udp ? "/udp" : ""
            return
                "Warning: port \(published)\(suffix) is no longer published. To keep it, also give --publish-add \(published):\(old.targetPort)\(suffix)"
        }
    }

    private mutating func editNetworks(_ arguments: Arguments, names: [String: String]) throws(UsageError) {
        guard arguments.flag("network-add") || arguments.flag("network-rm") else { return }
        let name = { (network: String) in names[network] ?? network }
        let removed = arguments.values("network-rm").map(name)
        var attached = attachedNetworks.filter { !removed.contains(name($0.target)) }
        for word in arguments.values("network-add") {
            let network = try NetworkArgument.parse(word)
            attached.removeAll { name($0.target) == name(network.target) }
            attached.append(network)
        }
        taskTemplate.networks = attached
        networks = nil
    }

    private static func merged(_ old: Resources?, _ new: Resources?) -> Resources? {
        guard let new else { return old }
        return Resources(
            nanoCPUs: new.nanoCPUs ?? old?.nanoCPUs, memoryBytes: new.memoryBytes ?? old?.memoryBytes,
            pids: new.pids ?? old?.pids, genericResources: new.genericResources ?? old?.genericResources)
    }

    private static func edited(
        _ labels: [String: String]?, _ arguments: Arguments, _ option: String
    ) throws(UsageError) -> [String: String]? {
        let added = try arguments.pairs(option + "-add")
        let removed = arguments.values(option + "-rm")
        guard added != nil || !removed.isEmpty else { return labels }
        let kept = (labels ?? [:]).filter { label in !removed.contains { $0.hasSameBytes(as: label.key) } }
        do { return try Dictionary(named: kept.map { ($0, $1) } + (added ?? [:]).map { ($0, $1) }) } catch {
            throw arguments.usage("--\(option)-add \(error)")
        }
    }

    private static func key(_ variable: String) -> [UInt8] { Array(variable.cut(byte: "=").before.utf8) }
}
