public import Model

/// Serves the Consul HTTP API in the sandboxes of tasks. The daemon implements it.
public protocol TaskDiscovery: Sendable {
    /// Accepts the token on a socket in the network namespace at `path`. Called before the task starts, and after a restart of the daemon.
    func open(for task: TaskCaller, token: String, in path: String) async throws

    /// Revokes the token of a task that has exited. Called for tasks without a token too.
    func close(_ taskID: String) async
}
