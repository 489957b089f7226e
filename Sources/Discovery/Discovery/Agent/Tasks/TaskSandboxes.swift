public import Platform

/// The containers of this node's tasks, as far as their registrations depend on them.
public protocol TaskSandboxes: Sendable {
    /// Whether the task's container has a process.
    func isRunning(task id: String) async -> Bool

    /// Resolves a name or an IP address as the task would.
    ///
    /// - Returns: nil if it leads out of the task's sandbox.
    /// - Throws: if the task does not run, or the name cannot be resolved.
    func target(_ host: String, inTask id: String) async throws -> SandboxTarget?
}

/// An IP address of a sandbox, and the network namespace in which to connect to it.
public struct SandboxTarget: Sendable {
    let namespace: NetworkNamespace
    let address: String

    public init(namespace: NetworkNamespace, address: String) {
        self.namespace = namespace
        self.address = address
    }
}
