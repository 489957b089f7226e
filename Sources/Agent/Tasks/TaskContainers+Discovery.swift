import Engine
import Model
import Platform

/// A task's token for the Consul HTTP API. Only the record of its container stores it, so it needs no manager and outlives the daemon.
extension TaskContainers {
    /// Does nothing for a task without the label.
    nonisolated(nonsending) func openDiscovery(for task: ClusterTask) async throws {
        guard let caller = TaskCaller(task) else { return }
        let container = try await engine.record(task.containerID).specification
        guard let token = container.discoveryToken, let path = container.network.namespacePath else {
            throw EngineError(
                .unsupported, "a task on the host's network cannot use \(Label.discovery). Remove the label")
        }
        try await networking.openDiscovery(
            for: caller, token: token, sandboxID: task.mainTask?.id ?? task.id, path: path)
    }
}

extension ContainerSpecification {
    private static let tokenPrefix = DiscoveryLabel.tokenVariable + "="

    fileprivate var discoveryToken: String? {
        environment.compactMap { $0.after(bytes: Self.tokenPrefix) }.last.map(String.init)
    }

    /// Sets the variable to a new random token, in place of any value that the service gives it.
    mutating func addDiscoveryToken() {
        environment.removeAll { $0.cut(byte: "=").before == DiscoveryLabel.tokenVariable }
        environment.append(Self.tokenPrefix + Digest.hex(randomBytes(16)))
    }
}
