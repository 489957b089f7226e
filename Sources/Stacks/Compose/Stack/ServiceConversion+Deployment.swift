import DockerAPI
import Model
import Platform

extension ServiceConversion {
    /// Mode, resources, placement, restarts and updates.
    mutating func deployment(_ spec: inout ServiceSpec, _ image: String) throws(ComposeError) {
        var deploy = settings.below("deploy")
        var labels = try names.labels(deploy.pairs("labels"))
        labels[Stack.imageLabel] = image
        labels[Label.containerName.name] = settings.rest["container_name"].flatMap { $0.isNull ? nil : $0.text }
        labels[Label.platform.name] = settings.rest["platform"].flatMap { $0.isNull ? nil : $0.text }
        let scale = try settings.integer("scale", in: 0...Int64(Stack.mostReplicas))
        let replicas = try deploy.integer("replicas", in: 0...Int64(Stack.mostReplicas)) ?? scale
        let mode = try deploy.choice("mode", of: ["replicated", "global", "replicated-job", "global-job"])
        spec.mode = try self.mode(mode ?? "replicated", replicas.map { UInt64($0) })
        if spec.mode?.replicated != nil { labels[Label.replicas.name] = "\(replicas ?? 1)" }
        spec.labels = labels
        let endpoint = try deploy.choice("endpoint_mode", of: ["vip", "dnsrr"]).flatMap(EndpointSpec.Mode.init)
        spec.endpointSpec = EndpointSpec(mode: endpoint ?? .vip)
        spec.updateConfig = try update(&deploy, "update_config")
        spec.rollbackConfig = try update(&deploy, "rollback_config")
        spec.taskTemplate.resources = try resources(&deploy)
        spec.taskTemplate.placement = try placement(&deploy)
        spec.taskTemplate.restartPolicy = try restartPolicy(&deploy)
        report(deploy)
    }

    private func mode(_ word: String, _ replicas: UInt64?) throws(ComposeError) -> ServiceMode {
        var mode = ServiceMode()
        switch word {
        case "replicated": return .replicated(replicas ?? 1)
        case "replicated-job":
            mode.replicatedJob = .init(maxConcurrent: replicas ?? 1, totalCompletions: replicas ?? 1)
            return mode
        default:
            guard replicas == nil else {
                throw ComposeError(
                    "\(settings.path).deploy: a service in \(word) mode has no number of replicas", at: settings.place)
            }
            if word == "global" { return .global }
            mode.globalJob = .init()
            return mode
        }
    }

    private mutating func update(_ deploy: inout SettingTaker, _ key: String) throws(ComposeError) -> UpdateConfig? {
        var taker = deploy.below(key)
        guard !taker.isEmpty else { return nil }
        return UpdateConfig(
            parallelism: try taker.integer("parallelism", in: 0...1_000_000).map { UInt64($0) } ?? 1,
            delay: try taker.nanoseconds("delay"),
            failureAction: try taker.choice("failure_action", of: ["pause", "continue", "rollback"]) ?? "pause",
            monitor: try taker.nanoseconds("monitor"), maxFailureRatio: try taker.number("max_failure_ratio") ?? 0,
            order: try taker.choice("order", of: ["stop-first", "start-first"]) ?? "stop-first")
    }

    /// Resources from `deploy`, or else from the service itself, as in files for one machine.
    private mutating func resources(_ deploy: inout SettingTaker) throws(ComposeError) -> ResourceRequirements? {
        var resources = deploy.below("resources")
        var (limits, reservations) = (resources.below("limits"), resources.below("reservations"))
        let own = Resources(
            nanoCPUs: try settings.nanoCPUs("cpus"), memoryBytes: try settings.bytes("mem_limit"),
            pids: try settings.integer("pids_limit", in: -1...4_194_304))
        let most = Resources(
            nanoCPUs: try limits.nanoCPUs("cpus") ?? own.nanoCPUs,
            memoryBytes: try limits.bytes("memory") ?? own.memoryBytes,
            pids: try limits.integer("pids", in: -1...4_194_304) ?? own.pids)
        let least = Resources(
            nanoCPUs: try reservations.nanoCPUs("cpus"), memoryBytes: try reservations.bytes("memory"),
            genericResources: try genericResources(&reservations))
        let devices = try requests(reservations.take("devices"), "deploy.resources.reservations.devices")
        deviceRequests += devices
        report(limits)
        report(reservations)
        guard most != Resources() || least != Resources() else { return nil }
        var result = ResourceRequirements()
        if most != Resources() { result.limits = most }
        if result.limits?.pids == -1 { result.limits?.pids = nil }
        if least != Resources() { result.reservations = least }
        return result
    }

    /// `- discrete_resource_spec: {kind: gpu, value: 2}`
    private func genericResources(_ taker: inout SettingTaker) throws(ComposeError) -> [GenericResource]? {
        var resources: [GenericResource] = []
        for entry in taker.take("generic_resources")?.list ?? [] {
            var outer = SettingTaker(entry, "\(taker.path).generic_resources", at: entry.place)
            var wanted = outer.below("discrete_resource_spec")
            guard let kind = wanted.text("kind"), let count = try wanted.integer("value", in: 1...1_000_000) else {
                throw ComposeError(
                    "\(taker.path).generic_resources: an entry needs a discrete_resource_spec with kind and value",
                    at: entry.place)
            }
            resources.append(GenericResource(kind, count: count))
        }
        return resources.isEmpty ? nil : resources
    }

    private mutating func placement(_ deploy: inout SettingTaker) throws(ComposeError) -> Placement? {
        var taker = deploy.below("placement")
        var placement = Placement()
        placement.constraints = taker.list("constraints")
        placement.maxReplicas = try taker.integer("max_replicas_per_node").map { UInt64($0) }
        let spread = (taker.take("preferences")?.list ?? []).compactMap { $0["spread"]?.text }
        if !spread.isEmpty { placement.preferences = spread.map { .init(spread: .init(descriptor: $0)) } }
        if let platform = settings.take("platform") {
            let parts = platform.text?.split(byte: "/").map(String.init) ?? []
            placement.platforms = [.init(architecture: parts.count > 1 ? parts[1] : "", os: parts.first ?? "")]
            // 64-bit ARM has no other.
            if parts.count > 2, parts[1...] != ["arm64", "v8"] {
                note("nodes do not report their variant, '\(parts[2])'", "platform", at: platform.place)
            }
        }
        return placement == Placement() ? nil : placement
    }

    private mutating func restartPolicy(_ deploy: inout SettingTaker) throws(ComposeError) -> RestartPolicy? {
        var taker = deploy.below("restart_policy")
        let restart = settings.take("restart")
        guard taker.isEmpty else {
            let condition = try taker.choice(
                "condition", of: ["none", "on-failure", "any", "no", "always", "unless-stopped"])
            return RestartPolicy(
                condition: condition == "no" ? .some(.none) : condition.flatMap(RestartPolicy.Condition.init) ?? .any,
                delay: try taker.nanoseconds("delay"),
                maxAttempts: try taker.integer("max_attempts").map { UInt64($0) } ?? 0,
                window: try taker.nanoseconds("window"))
        }
        guard let restart, let text = restart.text else { return nil }
        let (word, attempts) = text.cut(byte: ":")
        switch word {
        // `restart: no` without quotes is a boolean to some programs.
        case "no", "false": return RestartPolicy(condition: RestartPolicy.Condition.none, maxAttempts: 0)
        case "always", "unless-stopped": return RestartPolicy(condition: .any, maxAttempts: 0)
        case "on-failure":
            guard let most = UInt64(attempts ?? "0") else { break }
            return RestartPolicy(condition: .onFailure, maxAttempts: most)
        default: break
        }
        throw ComposeError(
            "\(settings.path).restart must be no, always, unless-stopped or on-failure[:N], not '\(text.prefix(100))'",
            at: restart.place)
    }
}
