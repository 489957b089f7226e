import Access
import DockerAPI
import Platform

extension ContainerEngine {
    /// Warnings about a container's limits, for its creator.
    nonisolated func limitWarnings(about specification: ContainerSpecification) -> [String] {
        RuntimeResources.warnings(specification.limits, specification.hostOptions, on: cgroups)
    }

    /// Changes the limits and the restart policy of a container, also while it runs. What is absent or 0 stays.
    func changeLimits(of id: String, to change: HostSettings, within limit: ReachLimit = .unlimited) async throws {
        let record = try record(id)
        var specification = record.specification
        try specification.change(to: change)
        let former = reach(of: record.specification)
        try limit.check(reach(of: specification).filter { !former.contains($0) })
        try specification.check()
        try HostShare.check(specification)
        if record.isAlive {
            var resources = try RuntimeResources(specification.limits, specification.hostOptions, on: cgroups)
            if let processes = change.configuration.pidsLimit, processes <= 0 { resources.pids = .init(limit: -1) }
            let path = paths(id).bundle + "/resources.json"
            let text = try JSON.encode(resources)
            try await runOnThread(named: "limits") { try Files.write(path, text) }
            try await runtimes.maker(of: id).update(id, resources: path)
        }
        // Only what was changed: the container may have got another name or network meanwhile.
        try update(id) {
            $0.limits = specification.limits
            $0.options = specification.options
            if let restart = specification.standalone?.restart { $0.standalone?.restart = restart }
        }
        tell("update", id)
    }
}

extension ContainerSpecification {
    fileprivate mutating func change(to change: HostSettings) throws(EngineError) {
        let (configuration, wanted) = (change.configuration, change.options)
        if let value = configuration.memory, value != 0 {
            if let swap = options?.memorySwap, swap > 0, value > swap, (wanted.memorySwap ?? 0) == 0 {
                throw EngineError(
                    .conflict,
                    "Memory limit should be smaller than already set memoryswap limit, update the memoryswap at the same time"
                )
            }
            guard value >= HostOptions.minimumMemory else {
                throw EngineError(.invalid, "Minimum memory limit allowed is 6MB")
            }
            limits.memoryBytes = value
        }
        if let value = configuration.nanoCPUs, value != 0 { limits.nanoCPUs = value }
        if let value = configuration.pidsLimit { limits.processes = value }
        var result = hostOptions
        result.take(\.memorySwap, of: wanted, unless: 0)
        result.take(\.memoryReservation, of: wanted, unless: 0)
        result.take(\.cpuShares, of: wanted, unless: 0)
        result.take(\.cpuPeriod, of: wanted, unless: 0)
        result.take(\.cpuQuota, of: wanted, unless: 0)
        result.take(\.cpuRealtimePeriod, of: wanted, unless: 0)
        result.take(\.cpuRealtimeRuntime, of: wanted, unless: 0)
        result.take(\.cpus, of: wanted, unless: "")
        result.take(\.memoryNodes, of: wanted, unless: "")
        result.take(\.blockWeight, of: wanted, unless: 0)
        if result != HostOptions() { options = result }
        guard let policy = configuration.restartPolicy, let name = policy.name, !name.isEmpty else { return }
        guard standalone != nil else {
            throw EngineError(.conflict, "the container belongs to a service: change the service's restart policy")
        }
        let restart = try HostConfiguration.restartPolicy(name, policy.maximumRetryCount ?? 0)
        if standalone?.removesItself == true, restart.condition != .no {
            throw EngineError(
                .conflict, "Restart policy cannot be updated because AutoRemove is enabled for the container")
        }
        standalone?.restart = restart
    }
}

extension HostOptions {
    fileprivate mutating func take<Value: Equatable>(
        _ field: WritableKeyPath<HostOptions, Value?>, of other: HostOptions, unless nothing: Value
    ) {
        if let value = other[keyPath: field], value != nothing { self[keyPath: field] = value }
    }
}
