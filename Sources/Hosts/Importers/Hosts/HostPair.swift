import APIClient

/// The connections to a host of Docker, and to the node of the cluster that takes its place.
struct HostPair: Sendable {
    /// An engine's API, and a shell on its host.
    struct Side: Sendable {
        var engine: EngineClient
        var shell: Shell
    }

    var names: HostNames
    var docker: Side
    var martlet: Side
}

/// The names and IDs of a host of Docker, and of the node that takes its place.
struct HostNames: Sendable, Equatable {
    var docker: String
    /// Empty outside of a swarm.
    var dockerID: String
    var node: String
    var nodeID: String
    /// Whether Docker and the node run on one machine.
    var isSameMachine: Bool
}
