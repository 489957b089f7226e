import Platform

/// The node's networks on disk: `networks.json` in the data directory.
struct LocalNetworkStore: Sendable {
    private struct Content: Codable {
        var version = LocalNetworkStore.version
        var networks: [LocalNetwork]
    }

    /// A later version that cannot be read as this one has another number.
    private static let version = 1
    private static let sizeLimit = 64 << 20

    let path: String

    /// Nil if there is no file. A damaged one is kept beside it, and counts as none.
    func load() throws -> [LocalNetwork]? {
        guard Files.exists(path) else { return nil }
        let bytes = try Files.read(path, limit: Self.sizeLimit)
        do {
            let content = try JSON.decode(Content.self, from: bytes)
            guard content.version <= Self.version else {
                throw EngineError(
                    .unsupported, "\(path) was written by a newer version of clusterd. Upgrade this one")
            }
            return content.networks
        } catch let error as DecodingError {
            let kept = path + ".damaged"
            Logger("networks").error(
                "the list of networks is damaged, starting with an empty one", ["kept": kept, "reason": "\(error)"])
            try Files.rename(path, to: kept)
            return nil
        }
    }

    func save(_ networks: [LocalNetwork]) throws {
        try Files.replace(path, with: try JSON.encode(Content(networks: networks)), mode: 0o600)
    }
}
