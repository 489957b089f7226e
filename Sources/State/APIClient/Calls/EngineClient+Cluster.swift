import HTTP
package import Model

extension EngineClient {
    /// The nodes that the caller may read.
    package func nodes() async throws -> [Node] { try await fetch([Node].self, ["nodes"]) }

    /// Their names by ID.
    package func nodeNames() async throws -> [String: String] { try await nodes().namesByID }

    /// Reads a node, lets `edit` change its settings, and writes them back. Repeats that if another change came first.
    ///
    /// - Returns: the node before the change.
    @discardableResult
    package func changeNode(_ reference: String, _ edit: (inout NodeSpec) -> Void) async throws -> Node {
        try await Retry.outOfSequence {
            let node = try await fetch(Node.self, ["nodes", reference])
            var spec = node.spec
            edit(&spec)
            try await call(
                .post, ["nodes", node.id, "update"], query: [("version", "\(node.version.index)")], json: spec)
            return node
        }
    }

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
