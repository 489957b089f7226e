import HTTP
package import Model

/// What a host needs to join a cluster.
package struct JoinInvitation: Sendable {
    var tokens: JoinTokens
    /// The cluster addresses of the managers, at least one. The manager that was asked comes first.
    package var addresses: [String]
    /// The UDP port of overlay networks.
    package var dataPathPort: UInt16?

    package var address: String { addresses[0] }

    /// The permanent token for a role.
    package func token(_ role: NodeRole) -> String { role == .manager ? tokens.manager : tokens.worker }

    /// The command that adds a node.
    package func command(_ role: NodeRole) -> String { "clusterctl join --token \(token(role)) \(address)" }
}

extension EngineClient {
    /// The managers that one join may ask.
    private static let managerLimit = 7

    /// Reads the join tokens and the addresses of the managers.
    package func joinInvitation() async throws -> JoinInvitation {
        let swarm = try await fetch(SwarmTokens.self, ["swarm"])
        let info = try await fetch(SystemInfo.self, ["info"]).swarm
        let managers = info.remoteManagers ?? []
        let ordered = managers.filter { $0.nodeID == info.nodeID } + managers.filter { $0.nodeID != info.nodeID }
        return JoinInvitation(
            tokens: swarm.joinTokens,
            addresses: ordered.isEmpty
                ? ["\(info.nodeAddress):2377"] : ordered.prefix(Self.managerLimit).map(\.address),
            dataPathPort: swarm.dataPathPort)
    }
}

/// Members of `GET /swarm` that clients need.
package struct SwarmTokens: Decodable, Sendable {
    package var version: ObjectVersion
    package var spec: JSONValue
    package var joinTokens: JoinTokens
    var dataPathPort: UInt16?

    enum CodingKeys: String, CodingKey {
        case version = "Version"
        case spec = "Spec"
        case joinTokens = "JoinTokens"
        case dataPathPort = "DataPathPort"
    }
}
