import HTTP
package import Model

extension EngineClient {
    /// The nodes that the caller may read.
    package func nodes() async throws -> [Node] { try await fetch([Node].self, ["nodes"]) }

    /// Their names by ID.
    package func nodeNames() async throws -> [String: String] { try await nodes().namesByID }

    /// The networks of the cluster. Those of one node alone are other objects.
    package func clusterNetworks() async throws -> [Network] {
        try await fetch([Network].self, ["networks"], query: [EngineClient.filters(["scope": ["swarm"]])])
    }

    /// The names of the cluster's networks by ID. Services know their networks by ID, users by name.
    package func networkNames() async throws -> [String: String] { try await clusterNetworks().namesByID }
}

extension [Network] {
    package var namesByID: [String: String] { Dictionary(map { ($0.id, $0.networkName) }) { first, _ in first } }
}

extension [Node] {
    package var namesByID: [String: String] { Dictionary(map { ($0.id, $0.displayName) }) { first, _ in first } }
}

extension Node {
    /// The name its user gave it, or else the host's.
    package var displayName: String {
        if let name = spec.name, !name.isEmpty { return name }
        return description.hostname
    }
}
