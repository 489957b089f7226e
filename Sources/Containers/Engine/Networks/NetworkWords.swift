import DockerAPI

/// What users call a network by: its name, its ID or the beginning of its ID.
public struct NetworkWords: Sendable {
    /// Characters of an ID that lists show. Shorter words may be names of networks that this node does not know.
    private static let shownCharacters = 12

    private let id: String
    let name: String
    private let ignoresCase: Bool

    /// - Parameter ignoresCase: in names, as managers do.
    public init(id: String, name: String, ignoresCase: Bool) {
        (self.id, self.name, self.ignoresCase) = (id, name, ignoresCase)
    }

    /// Whether the word means this network, whatever others there are.
    public func contain(_ word: String) -> Bool {
        word == name || ignoresCase && word.lowercased() == name.lowercased()
            || word == id || word.utf8.count >= Self.shownCharacters && id.hasPrefix(word)
    }

    /// The network that a word means among all that there are: the one of that ID, of that name, or the only one whose ID begins so.
    /// In this order, as Docker looks.
    static func find<Network>(
        _ word: String, among networks: [Network], by words: (Network) -> NetworkWords
    ) throws(EngineError) -> Network {
        if let network = networks.first(where: { words($0).id == word }) { return network }
        if let network = networks.first(where: { words($0).name == word }) { return network }
        let matches = word.isEmpty ? [] : networks.filter { words($0).id.hasPrefix(word) }
        guard matches.count <= 1 else {
            throw EngineError(
                .invalid,
                "network \(word.prefix(80)) is ambiguous (\(matches.count) matches found based on ID prefix)")
        }
        guard let match = matches.first else { throw missing(word) }
        return match
    }

    static func missing(_ word: String) -> EngineError {
        EngineError(.notFound, "network \(word.prefix(200)) not found", reason: .noSuchNetwork)
    }
}

extension ContainerPlace.Endpoint {
    /// What users call its network by.
    var words: NetworkWords { NetworkWords(id: networkID, name: networkName, ignoresCase: true) }
}

extension OverlayPlace.Endpoint {
    /// What users call its network by.
    var words: NetworkWords { NetworkWords(id: networkID, name: networkName, ignoresCase: true) }
}

extension ContainerNetworkOptions {
    /// The options by the names of these networks. Their user may have given the beginning of an ID, and another network may come to be
    /// called so.
    func named(by networks: [NetworkWords]) -> ContainerNetworkOptions {
        var result = self
        for (word, wish) in endpoints where !networks.contains(where: { $0.name == word }) {
            let meant = networks.first { $0.contain(word) } ?? (try? NetworkWords.find(word, among: networks) { $0 })
            guard let meant, result.endpoints[meant.name] == nil else { continue }
            result.endpoints[word] = nil
            result.endpoints[meant.name] = wish
        }
        return result
    }
}

extension ContainerSpecification {
    /// Notes the names of the networks that the container has got.
    mutating func nameNetworks() {
        guard let place = network.place, let options = standalone?.network else { return }
        standalone?.network = options.named(by: place.endpoints.map(\.words))
    }
}
