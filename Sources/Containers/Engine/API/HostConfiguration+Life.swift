extension HostConfiguration {
    func applyLife(to specification: inout ContainerSpecification) throws(EngineError) {
        specification.standalone?.removesItself = removesItself ?? false
        if let policy = restartPolicy, let name = policy.name, !name.isEmpty {
            specification.standalone?.restart = try Self.restartPolicy(name, policy.maximumRetryCount ?? 0)
        }
        if removesItself == true, specification.standalone?.restart.condition != .no {
            throw EngineError(.invalid, "can't create 'AutoRemove' container with restart policy")
        }
        if let log { try log.apply(to: &specification) }
    }

    static func restartPolicy(_ name: String, _ retries: Int) throws(EngineError) -> RestartPolicy {
        guard let condition = RestartPolicy.Condition(rawValue: name) else {
            throw EngineError(
                .invalid,
                "invalid restart policy: unknown policy '\(name.prefix(80))'; use one of 'no', 'always', 'on-failure', or "
                    + "'unless-stopped'")
        }
        guard condition == .onFailure || retries == 0 else {
            throw EngineError(
                .invalid, "invalid restart policy: maximum retry count can only be used with 'on-failure'")
        }
        guard retries >= 0 else {
            throw EngineError(.invalid, "invalid restart policy: maximum retry count cannot be negative")
        }
        return RestartPolicy(condition, maximumRetries: retries)
    }

    mutating func showLife(of specification: ContainerSpecification) {
        let policy = specification.standalone?.restart ?? RestartPolicy()
        restartPolicy = RestartPolicyRequest(
            name: policy.condition.rawValue, maximumRetryCount: policy.maximumRetries)
        removesItself = specification.standalone?.removesItself ?? false
        log = LogConfiguration(of: specification)
        containerIDFile = specification.standalone?.given?.containerIDFile ?? ""
        consoleSize = specification.terminalSize.map { [Int($0.rows), Int($0.columns)] } ?? [0, 0]
    }
}
