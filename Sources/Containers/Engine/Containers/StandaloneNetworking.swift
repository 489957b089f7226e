/// Connects containers that are no tasks to the networks of this node.
public protocol StandaloneNetworking: Sendable {
    /// Connects a container that is about to start, and says what it needs to know. Called again after an attempt that failed.
    func attach(_ record: ContainerRecord) async throws -> ContainerNetwork

    /// Disconnects a container that has ended or is removed; does nothing for one that is not connected.
    func detach(_ id: String) async throws

    /// Has others find a container by its new name; does nothing for one that is not connected.
    func rename(_ id: String, to name: String) async

    /// Takes up what an earlier daemon left: these containers run, all others are disconnected.
    func adopt(_ running: [ContainerRecord]) async throws
}
