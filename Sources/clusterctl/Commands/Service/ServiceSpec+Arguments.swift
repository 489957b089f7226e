import APIClient
import Compose
import Model
import Platform

extension ServiceSpec {
    /// The options that `spec(from:)` reads.
    static let options: [Syntax.Option] =
        [
            .value("replicas", "N", "Number of tasks (default 1, or unchanged for an existing service)"),
            .flag("global", "Run one task on every node"),
            .value(
                "mode", "MODE",
                "replicated, global, or a job, whose tasks run until they complete: replicated-job or global-job "
                    + "(default replicated)"),
            .value("max-concurrent", "N", "Number of tasks of a replicated job that run at once (default all)"),
            .value(
                "schedule", "CRON", "Cron schedule of a job, such as '30 2 * * *' (default once, now)"),
            .value("timezone", "ZONE", "Time zone of the schedule, such as Europe/Berlin (default UTC)"),
            .value(
                "scale", "MIN-MAX", "Autoscale the number of tasks within a range, such as 2-10, based on --scale-cpu"),
            .value(
                "scale-cpu", "PERCENT",
                "Target CPU use for autoscaling, as a share of the reservation or limit (default 70%)"),
            .repeated("network", "NETWORK", "Network to connect to: NAME or name=NAME,alias=ALIAS"),
            .repeated(
                "publish", short: "p", "PORTS",
                "Port to publish: 8080:80, 53:53/udp or mode=host,target=80,published=8080"),
            .value(
                "endpoint-mode", "MODE",
                "What the service name resolves to: vip, one virtual IP, or dnsrr, the IPs of all tasks (default vip)"),
            .repeated("env", short: "e", "KEY=VALUE", "Environment variable"),
            .repeated("env-file", "FILE", "Read environment variables from a file"),
            .repeated("label", short: "l", "KEY=VALUE", "Service label"),
            .repeated("container-label", "KEY=VALUE", "Container label"),
            .repeated(
                "constraint", "EXPR",
                "Placement constraint, such as node.role==worker, 'node.labels.kernel>=5.10' or 'node.hostname=~host[1-3]*'"
            ),
            .value("max-replicas-per-node", "N", "Maximum number of tasks on one node"),
            .repeated("spread", "FIELD", "Spread tasks evenly over the values of a field, such as node.labels.zone"),
            .value("limit-cpu", "CPUS", "CPU limit, such as 0.5"),
            .value("limit-memory", "BYTES", "Memory limit, such as 512M"),
            .value("limit-pids", "N", "Maximum number of processes"),
            .value("reserve-cpu", "CPUS", "CPUs to reserve for each task"),
            .value("reserve-memory", "BYTES", "Memory to reserve for each task"),
            .repeated("generic-resource", "KIND=N", "Other resources to reserve for each task, such as gpu=1"),
            .value(
                "priority", "N",
                "0 to 100: a task that fits nowhere preempts tasks whose priority is at least 10 lower (default 50)"),
            .value(
                "restart-condition", "WHEN", "When to restart a task that exited: none, on-failure or any (default any)"
            ),
            .value("restart-delay", "DURATION", "Delay before a restart (default 5s)"),
            .value("restart-max-attempts", "N", "Maximum number of restarts (default unlimited)"),
            .value("restart-window", "DURATION", "Time window in which restarts count towards the maximum"),
            .repeated(
                "mount", "MOUNT",
                "Mount: /HOST:/CONTAINER[:ro], VOLUME:/CONTAINER[:ro] or type=tmpfs,target=/t,tmpfs-size=64M"
            ).also("-v", "--volume"),
            .value("hostname", "NAME", "Host name of the containers"),
            .value("user", short: "u", "USER[:GROUP]", "User to run as, by name or ID"),
            .value("workdir", short: "w", "PATH", "Working directory in the container"),
            .value("entrypoint", "COMMAND", "Replace the entrypoint of the image. Arguments are separated by spaces"),
            .flag("read-only", "Mount the root file system read-only"),
            .value("stop-signal", "SIGNAL", "Signal that stops a container (default SIGTERM)"),
            .value("stop-grace-period", "DURATION", "Time between the stop signal and SIGKILL (default 10s)"),
            .repeated("host-entry", "NAME:IP", "Entry to add to /etc/hosts"),
            .value(
                "log-driver", "NAME",
                "Log driver: json-file (default), local, syslog, journald, gelf, fluentd or none"),
            .repeated(
                "log-opt", "KEY=VALUE",
                "Option of the log driver, such as max-size, the size of one file (default 10m), max-file, the number of files "
                    + "(default 3), or syslog-address"),
            .repeated("cap-add", "NAME", "Linux capability to add"),
            .repeated("cap-drop", "NAME", "Linux capability to drop"),
        ] + RouteArguments.options + UpdateArguments.options + HealthArguments.options + fileOptions

    /// The log driver that is asked for; nil if none of its options is given.
    static func logDriver(_ arguments: Arguments) throws(UsageError) -> LogDriver? {
        let (name, options) = (arguments.value("log-driver"), try arguments.pairs("log-opt"))
        return name == nil && options == nil ? nil : LogDriver(name: name, options: options)
    }

    /// The service that a command line describes; its secrets and configs by name, until `findFiles`.
    ///
    /// - Parameter previous: what it is now; its number of replicas stays where the command line says none.
    /// - Throws: `UsageError` that names the option.
    static func spec(
        name: String, from arguments: Arguments, previous: ServiceSpec? = nil
    ) throws(UsageError) -> ServiceSpec {
        var task = TaskSpec(containerSpec: try container(arguments))
        // Another number would restart all tasks once more.
        task.forceUpdate = previous?.taskTemplate.forceUpdate
        task.resources = try resources(arguments)
        task.restartPolicy = try restartPolicy(arguments)
        task.placement = try placement(arguments)
        task.logDriver = try logDriver(arguments).map { LogDriver(name: $0.name ?? "json-file", options: $0.options) }
        if arguments.flag("network") {
            var networks: [NetworkAttachmentConfig] = []
            for word in arguments.values("network") { networks.append(try NetworkArgument.parse(word)) }
            task.networks = networks
        }
        var labels = try arguments.pairs("label") ?? [:]
        if let schedule = arguments.value("schedule") { labels[Label.schedule.name] = schedule }
        if let zone = arguments.value("timezone") { labels[Label.scheduleTimeZone.name] = zone }
        if let priority = try arguments.integer("priority", in: 0...100) { labels[Label.priority.name] = "\(priority)" }
        try addScaling(arguments, task.resources, to: &labels)
        let staged = try RouteArguments.labels(UpdateArguments.labels(labels, arguments), arguments)
        var spec = ServiceSpec(name: name, labels: staged, taskTemplate: task)
        spec.mode = try mode(arguments, previous: previous?.mode)
        if let least = labels[Label.scaleMin.name].flatMap({ UInt64($0) }),
            let replicas = spec.mode?.replicated?.replicas,
            previous?.isScaled != true, !arguments.flag("replicas")
        {
            spec.mode = .replicated(max(least, replicas))
        }
        spec.updateConfig = try UpdateArguments.config("update", arguments)
        spec.rollbackConfig = try UpdateArguments.config("rollback", arguments)
        spec.endpointSpec = try endpoint(arguments)
        return spec
    }

    private static func addScaling(
        _ arguments: Arguments, _ resources: ResourceRequirements?, to labels: inout [String: String]
    ) throws(UsageError) {
        let hasCPUs = [resources?.reservations, resources?.limits].contains { ($0?.nanoCPUs ?? 0) > 0 }
        let advice = "Use --reserve-cpu or --limit-cpu"
        let measures = [Label.scaleCPU, .scaleMemory, .scaleRequests, .scaleMetric].map(\.name)
        if let text = arguments.value("scale") {
            let bounds = text.split(byte: "-", omittingEmptySubsequences: false).map { UInt64($0) }
            guard bounds.count == 2, let least = bounds[0], let most = bounds[1], least <= most else {
                throw arguments.invalid("scale", text, "the fewest and the most tasks, such as 2-10")
            }
            (labels[Label.scaleMin.name], labels[Label.scaleMax.name]) = ("\(least)", "\(most)")
            if !measures.contains(where: { labels[$0] != nil }) {
                guard hasCPUs || labels[Label.scaleSchedule.name] != nil else {
                    throw arguments.usage("--scale follows the use of CPUs that are reserved or limited. \(advice)")
                }
                if hasCPUs { labels[Label.scaleCPU.name] = "70%" }
            }
        }
        if let share = arguments.value("scale-cpu") {
            guard hasCPUs else {
                throw arguments.usage("--scale-cpu needs CPUs that are reserved or limited. \(advice)")
            }
            labels[Label.scaleCPU.name] = share
        }
    }

    private static func container(_ arguments: Arguments) throws(UsageError) -> ContainerSpec {
        var container = ContainerSpec(image: arguments.value("image") ?? "")
        container.labels = try arguments.pairs("container-label")
        container.command = arguments.value("entrypoint").map { $0.split(byte: " ").map(String.init) }
        container.args = arguments.trailing.isEmpty ? nil : arguments.trailing
        container.env = arguments.given("env")
        container.hostname = arguments.value("hostname")
        container.user = arguments.value("user")
        container.dir = arguments.value("workdir")
        container.readOnly = arguments.flag("read-only") ? true : nil
        container.stopSignal = arguments.value("stop-signal")
        container.stopGracePeriod = try arguments.nanoseconds("stop-grace-period")
        container.healthcheck = try HealthArguments.parse(arguments)
        container.capabilityAdd = arguments.given("cap-add")
        container.capabilityDrop = arguments.given("cap-drop")
        if arguments.flag("mount") {
            var mounts: [Mount] = []
            for word in arguments.values("mount") { mounts.append(try MountArgument.parse(word)) }
            container.mounts = mounts
        }
        for kind in [FileKind.secret, .config] where arguments.flag(kind.rawValue) {
            var references: [FileReference] = []
            for word in arguments.values(kind.rawValue) { references.append(try FileArgument.parse(word, kind)) }
            kind.set(references, in: &container)
        }
        if arguments.flag("host-entry") {
            var hosts: [String] = []
            for word in arguments.values("host-entry") {
                guard let colon = word.firstIndex(byte: ":"), colon > word.startIndex else {
                    throw arguments.invalid("host-entry", word, "NAME:IP")
                }
                hosts.append("\(word[word.utf8.index(after: colon)...]) \(word[..<colon])")
            }
            container.hosts = hosts
        }
        return container
    }

    private static func mode(_ arguments: Arguments, previous: ServiceMode?) throws(UsageError) -> ServiceMode {
        let replicas = try arguments.integer("replicas", in: 0...Stack.mostReplicas)
        let most = try arguments.integer("max-concurrent", in: 1...Stack.mostReplicas)
        let word = try arguments.choice("mode", of: ["replicated", "global", "replicated-job", "global-job"])
        if arguments.flag("global"), let word, word != "global" {
            throw arguments.usage("--global and --mode \(word) cannot be used together")
        }
        if most != nil, word != "replicated-job" {
            throw arguments.usage("--max-concurrent can only be used with --mode replicated-job")
        }
        let isGlobal = arguments.flag("global") || word == "global" || word == "global-job"
        if isGlobal, replicas != nil {
            throw arguments.usage(
                "--\(arguments.flag("global") ? "global" : "mode \(word ?? "")") and --replicas cannot be used together"
            )
        }
        if word == "global-job" { return .globalJob }
        if isGlobal { return .global }
        if word == "replicated-job" {
            let total = replicas.map { UInt64($0) } ?? previous?.replicatedJob?.totalCompletions ?? 1
            return .replicatedJob(total: total, atOnce: most.map { UInt64($0) } ?? max(1, total))
        }
        return .replicated(replicas.map { UInt64($0) } ?? previous?.replicated?.replicas ?? 1)
    }

    private static func endpoint(_ arguments: Arguments) throws(UsageError) -> EndpointSpec? {
        let mode = try arguments.choice("endpoint-mode", of: ["vip", "dnsrr"]).flatMap(EndpointSpec.Mode.init)
        var ports: [PortConfig] = []
        for word in arguments.values("publish") { ports += try PortArgument.parse(word) }
        return mode == nil && ports.isEmpty ? nil : EndpointSpec(mode: mode ?? .vip, ports: ports)
    }

    static func resources(_ arguments: Arguments) throws(UsageError) -> ResourceRequirements? {
        let limits = Resources(
            nanoCPUs: try arguments.nanoCPUs("limit-cpu"), memoryBytes: try arguments.bytes("limit-memory"),
            pids: try arguments.integer("limit-pids", in: 0...4_194_304).map { Int64($0) })
        let reservations = Resources(
            nanoCPUs: try arguments.nanoCPUs("reserve-cpu"), memoryBytes: try arguments.bytes("reserve-memory"),
            genericResources: try genericResources(arguments))
        let empty = Resources()
        guard limits != empty || reservations != empty else { return nil }
        return ResourceRequirements(
            limits: limits == empty ? nil : limits, reservations: reservations == empty ? nil : reservations)
    }

    private static func genericResources(_ arguments: Arguments) throws(UsageError) -> [GenericResource]? {
        guard arguments.flag("generic-resource") else { return nil }
        var resources: [GenericResource] = []
        for word in arguments.values("generic-resource") {
            let (kind, count) = word.cut(byte: "=")
            guard !kind.isEmpty, let count = count.flatMap({ Int64($0) }), count > 0 else {
                throw arguments.invalid("generic-resource", word, "KIND=N, such as gpu=1")
            }
            resources.append(GenericResource(String(kind), count: count))
        }
        return resources
    }

    static func restartPolicy(_ arguments: Arguments) throws(UsageError) -> RestartPolicy? {
        let policy = RestartPolicy(
            condition: try arguments.choice("restart-condition", of: ["none", "on-failure", "any"])
                .flatMap(RestartPolicy.Condition.init),
            delay: try arguments.nanoseconds("restart-delay"),
            maxAttempts: try arguments.integer("restart-max-attempts", in: 0...1_000_000).map { UInt64($0) },
            window: try arguments.nanoseconds("restart-window"))
        return policy == RestartPolicy() ? nil : policy
    }

    private static func placement(_ arguments: Arguments) throws(UsageError) -> Placement? {
        var placement = Placement()
        placement.constraints = arguments.given("constraint")
        placement.maxReplicas = try arguments.integer("max-replicas-per-node", in: 0...1_000_000).map { UInt64($0) }
        placement.preferences = arguments.given("spread")?.map { .init(spread: .init(descriptor: $0)) }
        return placement == Placement() ? nil : placement
    }
}
