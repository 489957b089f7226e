public import Platform

/// Something that happened to an object of this node or of its cluster, as `GET /events` tells it.
public struct EngineEvent: Sendable, Equatable {
    /// Whether an object belongs to the node or to the cluster.
    public enum Scope: String, Sendable {
        /// This node's.
        case local
        /// The cluster's.
        case swarm
    }

    /// `container`, `image`, `volume`, `network`, `service`, `node`, `secret` or `config`.
    public var type: String
    /// `create`, `start`, `die`, ...
    public var action: String
    public var id: String
    /// Docker's names: `name`, `image`, `exitCode`, and the container's labels.
    public var attributes: [String: String]
    public var scope: Scope
    public var at: Timestamp

    public init(
        _ type: String, _ action: String, id: String, attributes: [String: String] = [:],
        scope: Scope = .local, at: Timestamp
    ) {
        self.type = type
        self.action = action
        self.id = id
        self.attributes = attributes
        self.scope = scope
        self.at = at
    }
}
