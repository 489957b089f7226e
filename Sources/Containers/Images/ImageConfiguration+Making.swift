/// Configurations of images that are made on this node.
extension ImageConfiguration {
    /// A configuration without layers and history.
    public init(architecture: String, execution: Execution = Execution()) {
        self.init(
            architecture: architecture, os: "linux", execution: execution,
            rootFileSystem: RootFileSystem(type: "layers", diffIDs: []))
    }
}

extension ImageConfiguration.History {
    /// - Parameters:
    ///   - createdBy: the command that made the layer, or changed the configuration.
    ///   - emptyLayer: nil for an entry that has a layer.
    public init(createdBy: String, comment: String? = nil, emptyLayer: Bool? = nil) {
        self.init(created: nil, createdBy: createdBy, comment: comment, emptyLayer: emptyLayer)
    }
}
