import HTTP
package import Model
import Platform

/// What a host needs to join a cluster.
package struct JoinInvitation: Sendable {
    var tokens: JoinTokens
    /// The cluster addresses of the managers, at least one. The manager that was asked comes first.
    package var addresses: [String]
    /// The public addresses of the managers that are not among these. Hosts of other networks need them.
    package var outerAddresses: [String] = []
    /// The UDP port of overlay networks.
    package var dataPathPort: UInt16?

    package var address: String { addresses[0] }

    /// The permanent token for a role.
    package func token(_ role: NodeRole) -> String { role == .manager ? tokens.manager : tokens.worker }

    /// The command that adds a node.
    package func command(_ role: NodeRole) -> String { "clusterctl join --token \(token(role)) \(address)" }
}

extension EngineClient {
    /// The managers that one join may ask. It takes two public addresses of each.
    private static let managerLimit = 7

    /// Reads the join tokens and the addresses of the managers.
    package func joinInvitation() async throws -> JoinInvitation {
        let swarm = try await fetch(SwarmTokens.self, ["swarm"])
        let info = try await fetch(SystemInfo.self, ["info"]).swarm
        let managers = info.remoteManagers ?? []
        let ordered = managers.filter { $0.nodeID == info.nodeID } + managers.filter { $0.nodeID != info.nodeID }
        // A token that may read the join tokens may lack the right to list nodes.
        let nodes = (try? await fetch([Node].self, ["nodes"], query: [("filters", #"{"role":["manager"]}"#)])) ?? []
        var (inner, outer): ([String], [String]) = ([], [])
        for manager in ordered.prefix(Self.managerLimit) {
            guard case .ipv4(let host, let port)? = SocketAddress.parse(manager.address) else { continue }
            let end = nodes.first { $0.id == manager.nodeID }?.description.siteEnd
            let local = SiteAddress.contains(host) ? end?.localAddress : host
            inner += local.map { ["\($0):\(port)"] } ?? []
            // Other managers see the outer address of one behind NAT.
            let seen = nodes.compactMap { $0.description.siteEnd?.links?[manager.nodeID] }
                .compactMap { SocketAddress.parse($0)?.hostText }.filter { IPv4Address($0)?.isPublic == true }
            let hosts = (end?.hosts ?? []).map(\.description) + seen
            outer += [hosts.first { IPv4Address($0) != nil }, hosts.first { IPv6Address($0) != nil }.map { "[\($0)]" }]
                .compactMap { $0.map { "\($0):\(port)" } }
        }
        if inner.isEmpty { inner = outer.isEmpty ? ["\(info.nodeAddress):2377"] : outer }
        return JoinInvitation(
            tokens: swarm.joinTokens, addresses: inner, outerAddresses: outer.filter { !inner.contains($0) },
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
