extension ServiceSpec {
    /// Whether a node that runs a task also forwards connections to the tasks on other nodes.
    public var spreadsConnections: Bool { labels?[Label.spreadPorts.name] == "true" }
}
