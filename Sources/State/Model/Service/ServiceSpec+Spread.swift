extension ServiceSpec {
    /// The label that makes each node spread the connections to the service's published ports over all replicas: `true` or `false`.
    public static let spreadLabel = "martlet.ports.spread"

    /// Whether a node that runs a task also forwards connections to the tasks on other nodes.
    public var spreadsConnections: Bool { labels?[Self.spreadLabel] == "true" }
}
