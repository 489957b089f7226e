import DockerAPI

extension ContainerSpecification {
    /// The longest host name that Linux takes, in bytes (HOST_NAME_MAX).
    static let hostnameLimit = 64

    /// Options of its host beyond limits and capabilities.
    var hostOptions: HostOptions { options ?? HostOptions() }

    /// Refuses what no start could succeed with.
    func check() throws(EngineError) {
        do {
            _ = try Capabilities.adjusted(adding: addedCapabilities, dropping: droppedCapabilities)
            for limit in resourceLimits { try UlimitNames.check(limit.name, soft: limit.soft, hard: limit.hard) }
            try hostOptions.check(memory: limits.memoryBytes, nanoCPUs: limits.nanoCPUs)
            if case .profile(let text) = try SecurityOptions(hostOptions.securityOptions ?? []).seccomp {
                _ = try SeccompProfile(text)
            }
        } catch { throw EngineError(error) }
        guard let hostname else { return }
        guard hostname.utf8.count <= Self.hostnameLimit, hostname.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7f }) else {
            throw EngineError(
                .invalid,
                "invalid hostname '\(hostname.prefix(80))': it must have 1 to \(Self.hostnameLimit) bytes and no spaces"
            )
        }
    }
}

extension EngineError {
    /// The same refusal as an error of this engine.
    init(_ refusal: OptionRefusal) {
        switch refusal {
        case .invalid(let text): self.init(.invalid, text)
        case .unsupported(let text): self.init(.unsupported, text)
        }
    }
}
