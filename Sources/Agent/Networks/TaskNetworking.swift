public import Engine
public import Model

/// The node's networks as tasks need them. The daemon implements it for the worker.
public protocol TaskNetworking: Sendable {
    /// Makes the kernel hold the managers' newest state. One that is older than the last is ignored.
    func apply(_ state: NetworkState) async throws

    /// The next state counts whatever its revision: the cluster came back from an older backup.
    func beginAnew() async

    /// Makes the task's sandbox, or finds it as an earlier process left it, and says what its container needs to know.
    func attach(_ task: ClusterTask) async throws -> ContainerNetwork

    /// Serves the Consul HTTP API to a task in the sandbox at `path`, until `detach`.
    ///
    /// - Parameter sandboxID: the ID of the task that owns the sandbox.
    func openDiscovery(for task: TaskCaller, token: String, sandboxID: String, path: String) async throws

    /// Takes the task's sandbox away; content where there is none.
    func detach(_ taskID: String) async throws

    /// Has a container that no service has on the networks of these tasks, and on no others. Without tasks, it leaves all.
    func connect(_ container: OverlaySandbox, as tasks: [ClusterTask]) async throws -> OverlayPlace

    /// Takes away the sandboxes of all other tasks, and all other containers off the networks.
    func sweep(keeping taskIDs: Set<String>, containers: Set<String>) async throws
}
