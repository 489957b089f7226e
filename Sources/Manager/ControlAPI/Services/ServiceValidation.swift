import Balancing
import DockerAPI
import Model
import Planning
import Platform
import Scheduler
import Store

/// Whether a service can be what its spec says; with Docker's words where users know them.
package struct ServiceValidation: Sendable {
    private let view: AccessView
    private let features: [any LeaderFeature]
    private var snapshot: Snapshot { view.snapshot }

    package enum Limits {
        package static let nameBytes = 63

        /// Of one variable or argument: what execve(2) takes, its end included (MAX_ARG_STRLEN).
        static let argumentBytes = 128 << 10
        static let ports = 256
        static let networks = 32
    }

    init(_ view: AccessView, _ features: [any LeaderFeature]) { (self.view, self.features) = (view, features) }

    /// The spec with networks named by their ids, and a mode.
    ///
    /// - Throws: `Refusal` that names the field.
    func checked(_ given: ServiceSpec, serviceID: String) throws -> ServiceSpec {
        var spec = given
        try Self.checkServiceName(spec.name)
        try Self.checkMode(spec.mode)
        // Clients that wait for a service's tasks look for their number in its spec.
        if let (total, atOnce) = spec.completions {
            spec.mode?.replicatedJob = .init(maxConcurrent: UInt64(atOnce), totalCompletions: UInt64(total))
        } else if !spec.isGlobal, spec.mode?.replicated?.replicas == nil {
            spec.mode = .replicated(1)
        }
        if let mistake = Label.mistake(in: spec.labels) { throw Refusal(.invalid, mistake) }
        try spec.checkUpdateLabels()
        try spec.checkPluginLabels()
        try JobTimeLimit.check(spec)
        for feature in features { try feature.check(spec) }
        do {
            _ = try spec.schedule()
            _ = try spec.jobParameters()
            _ = try spec.scalePolicy()
        } catch { throw Refusal(.invalid, error.description) }
        do { _ = try PlacementLabels(spec) } catch { throw Refusal(.invalid, error.description) }
        guard let container = spec.taskTemplate.containerSpec else {
            throw Self.invalid("ContainerSpec: missing in TaskTemplate: only services of containers are supported")
        }
        guard !container.image.isEmpty else { throw Self.invalid("ContainerSpec: image reference must be provided") }
        try Self.checkContainer(container)
        try Self.checkOptions(container, spec.taskTemplate.resources?.limits)
        try Self.checkIsolation(spec)
        try Self.checkDiscovery(spec)
        try FileReferenceValidation(snapshot).check(container)
        try Self.checkTask(spec.taskTemplate)
        try Self.checkTaskChecks(spec)
        try Self.checkUpdate(spec.updateConfig, "UpdateConfig")
        try Self.checkUpdate(spec.rollbackConfig, "RollbackConfig")
        if spec.taskTemplate.networks != nil { spec.networks = nil }
        spec.taskTemplate.networks = try spec.taskTemplate.networks.map(resolve)
        spec.networks = try spec.networks.map(resolve)
        try Self.checkNameClashes(spec, in: snapshot)
        try Refusal.naming(.ports) { try checkPorts(spec, serviceID) }
        return try GroupValidation(view).checked(spec, serviceID: serviceID)
    }

    static func invalid(_ text: String) -> Refusal {
        Refusal(.invalid, "rpc error: code = InvalidArgument desc = \(text)")
    }

    static func unsupported(_ what: String) -> Refusal {
        Refusal(.unsupported, "\(what) is not supported yet. Leave it out")
    }

    /// Letters and digits, `-` and `_` between them (a name is a DNS label too).
    static func checkName(_ name: String?) throws {
        let bytes = Array((name ?? "").utf8)
        guard !bytes.isEmpty else { throw invalid("meta: name must be provided") }
        guard bytes.count <= Limits.nameBytes else { throw invalid("name must be 63 characters or fewer") }
        guard bytes.first?.isAlphanumeric == true, bytes.last?.isAlphanumeric == true,
            bytes.allSatisfy({ $0.isAlphanumeric || $0 == 45 || $0 == 95 })
        else { throw invalid("name must be valid as a DNS name component") }
    }

    private static func checkMode(_ mode: ServiceMode?) throws {
        guard let mode else { return }
        let modes = [mode.replicated != nil, mode.global != nil, mode.replicatedJob != nil, mode.globalJob != nil]
        guard modes.count(where: { $0 }) <= 1 else {
            throw Refusal(.invalid, "must specify either replicated mode or global mode")
        }
        guard (mode.replicated?.replicas ?? 0) <= ServiceMode.replicaLimit else {
            throw invalid("replicas must be at most \(ServiceMode.replicaLimit)")
        }
        if let job = mode.replicatedJob {
            guard (job.totalCompletions ?? 0) <= ServiceMode.replicaLimit,
                (job.maxConcurrent ?? 0) <= ServiceMode.replicaLimit
            else {
                throw invalid("TotalCompletions and MaxConcurrent must be at most \(ServiceMode.replicaLimit)")
            }
            guard job.maxConcurrent != 0 else { throw invalid("MaxConcurrent must be at least 1") }
        }
    }

    private static func checkContainer(_ container: ContainerSpec) throws {
        try Refusal.naming(.healthcheck) {
            if let problem = container.healthcheck?.problem { throw invalid("ContainerSpec: \(problem)") }
        }
        for hook in (container.postStart ?? []) + (container.preStop ?? []) where hook.command.first?.isEmpty ?? true {
            throw invalid("ContainerSpec: a command of PostStart or PreStop is empty")
        }
        for server in container.dnsConfig?.nameservers ?? []
        where IPv4Address(server) == nil && IPv6Address(server) == nil {
            throw Refusal(.invalid, "invalid IP address of a name server: \(server.prefix(60))")
        }
        for text in (container.env ?? []) + (container.command ?? []) + (container.args ?? [])
        where text.utf8.count >= Limits.argumentBytes {
            throw invalid(
                "ContainerSpec: '\(text.prefix(20))...' is longer than \(Limits.argumentBytes - 1) bytes, which is the most that "
                    + "Linux takes in one variable or argument")
        }
        if let grace = container.stopGracePeriod, grace < 0 { throw invalid("StopGracePeriod: cannot be negative") }
    }

    private static func checkTask(_ task: TaskSpec) throws {
        for resources in [task.resources?.limits, task.resources?.reservations] {
            if let cpus = resources?.nanoCPUs, cpus != 0, cpus < 1_000_000 {
                throw invalid("invalid cpu value \(cpus): Must be at least 1000000")
            }
            if let memory = resources?.memoryBytes, memory != 0, memory < 4 << 20 {
                throw invalid("invalid memory value \(memory): Must be at least 4MiB")
            }
            if let pids = resources?.pids, pids < 0 { throw invalid("invalid pids limit \(pids)") }
            for resource in resources?.genericResources ?? [] {
                // Which ones a task gets is its node's to say.
                guard let wanted = resource.discrete, wanted.value > 0, !wanted.kind.isEmpty, resource.named == nil
                else {
                    throw invalid("GenericResources: only a kind and a number of at least 1 can be reserved: gpu=2")
                }
            }
        }
        if let policy = task.restartPolicy {
            if let delay = policy.delay, delay < 0 { throw invalid("TaskSpec: restart-delay cannot be negative") }
            if let window = policy.window, window < 0 { throw invalid("TaskSpec: restart-window cannot be negative") }
        }
        try Refusal.naming(.logDriver) { try checkLogs(task.logDriver) }
        if task.attachment != nil { throw unsupported("TaskTemplate.NetworkAttachmentSpec") }
        if task.checks != nil {
            throw invalid("TaskTemplate.Checks cannot be set. Use the label \(Label.ready)")
        }
        if let runtime = task.runtime, !runtime.isEmpty, runtime != "container" {
            throw unsupported("the task runtime '\(runtime)'")
        }
        for text in task.placement?.constraints ?? [] {
            try Refusal.naming(.constraint(text)) {
                do { _ = try Constraint(text) } catch { throw invalid("\(error)") }
            }
        }
    }

    private static func checkLogs(_ driver: LogDriver?) throws {
        do { _ = try LogSettings(driver: driver?.name, options: driver?.options ?? [:]) } catch {
            switch error {
            case .unsupported: throw unsupported("\(error)")
            case .invalid: throw invalid("LogDriver: \(error)")
            }
        }
    }

    private static func checkUpdate(_ config: UpdateConfig?, _ field: String) throws {
        guard let config else { return }
        if let delay = config.delay, delay < 0 { throw invalid("\(field): update-delay cannot be negative") }
        if let monitor = config.monitor, monitor < 0 { throw invalid("\(field): update-monitor cannot be negative") }
        if let ratio = config.maxFailureRatio, !(0...1).contains(ratio) {
            throw invalid("\(field): update-maxfailureratio cannot be less than 0 or bigger than 1")
        }
        if let action = config.failureAction, !["", "pause", "continue", "rollback"].contains(action) {
            throw Refusal(.invalid, "unrecognized update failure action \(action)")
        }
        if let order = config.order, !["", "stop-first", "start-first"].contains(order) {
            throw Refusal(.invalid, "unrecognized update order \(order)")
        }
    }

    private func resolve(_ networks: [NetworkAttachmentConfig]) throws -> [NetworkAttachmentConfig] {
        guard networks.count <= Limits.networks else {
            throw Self.invalid("a service can have at most \(Limits.networks) networks")
        }
        var seen: Set<String> = []
        return try networks.map { config in
            if NetworkAttachmentConfig.predefined.contains(config.target) {
                guard networks.count == 1 else {
                    throw Self.invalid("a service on the network '\(config.target)' can have no other networks")
                }
                return config
            }
            let network = try snapshot.find(Network.self, config.target, kind: "network")
            guard !network.ingress else {
                throw Self.invalid("Service cannot be explicitly attached to the ingress network \"ingress\"")
            }
            guard network.isForProxy != true else {
                throw Self.invalid(
                    "the network \(network.networkName) belongs to the proxy. A service with a route and no network joins it"
                )
            }
            guard seen.insert(network.id).inserted else {
                throw Self.invalid("network \(network.networkName) is listed twice")
            }
            var config = config
            config.target = network.id
            return config
        }
    }

    private func checkPorts(_ spec: ServiceSpec, _ serviceID: String) throws {
        let ports = spec.endpointSpec?.ports ?? []
        guard ports.count <= Limits.ports else {
            throw Self.invalid("a service can have at most \(Limits.ports) published ports")
        }
        guard ports.isEmpty || !spec.isOnHostNetwork else {
            throw Self.invalid(
                "EndpointSpec: a service on the network 'host' has all ports of its nodes. Leave out published ports")
        }
        guard ports.isEmpty || !spec.hasNoNetwork else {
            throw Self.invalid("EndpointSpec: a service on the network 'none' has no ports. Leave out published ports")
        }
        let isDNSRoundRobin = spec.endpointSpec?.mode == .dnsrr
        if isDNSRoundRobin, ports.contains(where: { $0.publishMode != .host }) {
            throw Self.invalid("EndpointSpec: port published with ingress mode can't be used with dnsrr mode")
        }
        if ports.contains(where: { $0.publishMode != .host }), !snapshot.all(Network.self).contains(where: \.ingress) {
            throw Self.invalid(
                "service needs ingress network, but no ingress network is present. Create one with 'clusterctl network "
                    + "create --ingress NAME', or publish ports in host mode")
        }
        let addresses = PortAddresses(of: spec)
        if let mistake = addresses.mistake ?? addresses.mismatch(with: ports) { throw Refusal(.invalid, mistake) }
        guard !ports.isEmpty else { return }
        let taken = PublishedPorts(
            snapshot.services(with: .ports).filter { $0.id != serviceID }, includingWanted: true)
        var seen: Set<PortConfig> = []
        for port in ports {
            try Refusal.naming(.port("\(port.publishedPort ?? 0)")) { try check(port, of: serviceID, taken, &seen) }
        }
    }

    /// - Parameter seen: the published ports of the service that were checked before.
    private func check(
        _ port: PortConfig, of serviceID: String, _ taken: PublishedPorts, _ seen: inout Set<PortConfig>
    ) throws {
        guard (1...65535).contains(port.targetPort), (port.publishedPort ?? 0) <= 65535 else {
            throw Self.invalid("EndpointSpec: port \(port.targetPort) must be from 1 to 65535")
        }
        if port.transport == .sctp { throw Self.unsupported("publishing SCTP ports") }
        let key = PortConfig(
            transport: port.transport ?? .tcp, targetPort: 0, publishedPort: port.publishedPort, publishMode: nil)
        if let number = port.publishedPort, number != 0, !seen.insert(key).inserted {
            throw Self.invalid("EndpointSpec: duplicate published ports provided")
        }
        if let holder = taken.conflict(of: port, for: serviceID) {
            let service = snapshot.get(Service.self, holder.serviceID).flatMap { view.shows($0) ? $0 : nil }
            let name = service.map { "service '\($0.spec.name ?? "")' (\($0.id))" } ?? "another service"
            throw Self.invalid(
                "port '\(port.publishedPort ?? 0)' is already in use by \(name) as "
                    + (holder.mode == .ingress ? "an ingress port" : "a host-published port"))
        }
    }
}
