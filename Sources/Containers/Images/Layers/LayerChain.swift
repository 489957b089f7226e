import Platform

/// The layers of an image, each named together with all below it, because what a layer unpacks to depends on them.
///
/// Source: OCI image spec, config.md, "Layer ChainID".
struct LayerChain: Sendable {
    /// Digests of the uncompressed layers, the lowest first.
    let diffIDs: [ContentDigest]
    /// A name for each, the lowest first.
    let ids: [ContentDigest]

    init(_ diffIDs: [ContentDigest]) {
        self.diffIDs = diffIDs
        var ids: [ContentDigest] = []
        for diffID in diffIDs {
            let id = ids.last.map { ContentDigest(of: Array("\($0) \(diffID)".utf8)) } ?? diffID
            ids.append(id)
        }
        self.ids = ids
    }
}
