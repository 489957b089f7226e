import DockerAPI
package import Model

/// Defaults of absent fields of a spec, as in Docker.
package enum Defaults {
    static let stopGrace: Duration = .seconds(10)
    static let updateMonitor: Duration = .seconds(5)
    package static let updateParallelism: UInt64 = 1
    package static let taskHistory: Int64 = 5
    /// How long a replacement waits for its predecessor to stop, beyond the grace period it has.
    static let stopTimeout: Duration = .seconds(60)
    /// How long a node is down before its tasks count as orphaned.
    static let lostNode: Duration = .seconds(86_400)
}

extension ServiceSpec {
    /// How many tasks run for ever; nil in global services and jobs.
    package var replicas: UInt64? {
        guard !isJob else { return nil }
        guard let mode else { return 1 }
        if mode.global != nil { return nil }
        return mode.replicated?.replicas ?? 1
    }

    /// Whether there is one task for each node.
    package var isGlobal: Bool { mode?.global != nil || mode?.globalJob != nil }

    /// How many tasks of a replicated job have to complete, and how many run at once.
    package var completions: (total: Int, atOnce: Int)? {
        guard let job = mode?.replicatedJob else { return nil }
        let atOnce = job.maxConcurrent ?? 1
        return (Int(clamping: job.totalCompletions ?? atOnce), Int(clamping: atOnce))
    }

    /// The task template with the networks that it means.
    package var effectiveTaskSpec: TaskSpec {
        var spec = taskTemplate
        spec.checks = try? TaskChecks(labels: labels)
        spec.networks = attachedNetworks.isEmpty ? nil : attachedNetworks
        spec.adoptIdentity(from: labels)
        if !Isolation(labels: labels).isEmpty {
            var options = spec.containerSpec?.hostOptions ?? HostOptions()
            options.apply(isolation)
            spec.containerSpec?.hostOptions = options
        }
        addDiscovery(to: &spec)
        return spec
    }

    var hostPorts: [PortConfig] { (endpointSpec?.ports ?? []).filter { $0.publishMode == .host } }

    package var isVirtual: Bool { endpointSpec?.mode != .dnsrr }
}

extension TaskState {
    /// States in which the task's container exists or is being made, as far as the managers know.
    package var isOnNode: Bool { self >= .assigned && self <= .running }
}
