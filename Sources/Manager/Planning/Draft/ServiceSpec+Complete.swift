package import Model

/// Specifications as Docker shows them: members that its clients rely on are always there. What is stored stays as its user wrote it.
extension ServiceSpec {
    /// - Parameter insertsDefaults: also whole parts that the user left out, with what they mean then.
    package func completed(insertsDefaults: Bool = false) -> ServiceSpec {
        var spec = self
        spec.labels = labels ?? [:]
        spec.taskTemplate = taskTemplate.completed(insertsDefaults: insertsDefaults)
        let empty: UpdateConfig? = insertsDefaults ? UpdateConfig(parallelism: Defaults.updateParallelism) : nil
        spec.updateConfig = (updateConfig ?? empty)?.completed(insertsDefaults: insertsDefaults)
        spec.rollbackConfig = (rollbackConfig ?? empty)?.completed(insertsDefaults: insertsDefaults)
        spec.endpointSpec = (endpointSpec ?? EndpointSpec()).completed
        return spec
    }
}

extension TaskSpec {
    /// See `ServiceSpec.completed`.
    func completed(insertsDefaults: Bool = false) -> TaskSpec {
        var spec = self
        spec.forceUpdate = forceUpdate ?? 0
        spec.runtime = runtime.flatMap { $0.isEmpty ? nil : $0 } ?? "container"
        if insertsDefaults {
            spec.containerSpec?.stopGracePeriod = containerSpec?.stopGracePeriod ?? Defaults.stopGrace.inNanoseconds
            spec.containerSpec?.dnsConfig = containerSpec?.dnsConfig ?? DNSConfig()
            spec.resources = resources ?? ResourceRequirements(limits: Resources(), reservations: Resources())
            spec.restartPolicy = restartPolicy ?? RestartPolicy()
            spec.restartPolicy?.delay = restartPolicy?.delay ?? RestartPolicy.usualDelay.inNanoseconds
            spec.placement = placement ?? Placement()
        }
        if var policy = spec.restartPolicy {
            policy.condition = policy.condition ?? .any
            policy.maxAttempts = policy.maxAttempts ?? 0
            spec.restartPolicy = policy
        }
        return spec
    }
}

extension UpdateConfig {
    fileprivate func completed(insertsDefaults: Bool) -> UpdateConfig {
        var config = self
        config.parallelism = parallelism ?? Defaults.updateParallelism
        config.failureAction = failureAction.flatMap { $0.isEmpty ? nil : $0 } ?? "pause"
        config.maxFailureRatio = maxFailureRatio ?? 0
        config.order = order.flatMap { $0.isEmpty ? nil : $0 } ?? "stop-first"
        if insertsDefaults { config.monitor = monitor ?? Defaults.updateMonitor.inNanoseconds }
        return config
    }
}

extension EndpointSpec {
    /// See `ServiceSpec.completed`.
    package var completed: EndpointSpec {
        EndpointSpec(mode: mode ?? .vip, ports: ports.flatMap { $0.isEmpty ? nil : $0.map(\.completed) })
    }
}

extension PortConfig {
    fileprivate var completed: PortConfig {
        var port = self
        port.transport = transport ?? .tcp
        port.publishMode = publishMode ?? .ingress
        return port
    }
}

extension Service {
    /// The service as the API shows it.
    package func shown(insertsDefaults: Bool = false) -> Service {
        var service = self
        service.spec = spec.completed(insertsDefaults: insertsDefaults)
        service.previousSpec = previousSpec?.completed(insertsDefaults: insertsDefaults)
        service.endpoint.spec = (endpoint.spec ?? EndpointSpec()).completed
        // Docker's clients wait until a job's tasks are complete, unless an update is. These tasks may begin tomorrow or never.
        if spec.isJob, !spec.runsWhenDeployed, updateStatus == nil {
            service.updateStatus = UpdateStatus(
                state: UpdateState.completed, message: "runs when it is due or requested")
        }
        return service
    }
}

extension ClusterTask {
    /// A job's task with a slot that is one less.
    package var countedFromZero: ClusterTask {
        var task = self
        if jobIteration != nil { task.slot = slot.map { $0 - 1 } }
        return task
    }

    /// The task as the API shows it: with the ports that it has open on its own node, where clients look for them.
    package var shown: ClusterTask {
        var task = self
        task.spec = spec.completed()
        task.labels = labels ?? [:]
        task.status.portStatus = status.portStatus ?? .init(ports: nil)
        task.status.containerStatus?.pid = status.containerStatus?.pid ?? 0
        // Docker's clients count the tasks of a job that are to complete.
        if jobIteration != nil, desiredState == .running || status.state == .complete { task.desiredState = .complete }
        if status.state == .running, !hostPorts.isEmpty, status.portStatus?.ports?.isEmpty != false {
            task.status.portStatus = .init(ports: hostPorts)
        }
        return task
    }
}
