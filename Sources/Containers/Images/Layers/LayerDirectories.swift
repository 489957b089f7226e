/// The lower directories of an overlay mount.
public struct LayerDirectories: Sendable {
    /// The directory that the links are relative to.
    public let base: String
    /// Lowest layer first, each once.
    public let links: [String]
}
