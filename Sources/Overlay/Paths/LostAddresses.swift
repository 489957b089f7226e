import Model
import Platform

/// The addresses of tasks on other nodes that have ended without closing their connections. Packets to them are refused, so that
/// clients connect again and do not wait for 15 minutes. Pure.
struct LostAddresses: Sendable {
    /// The most addresses of one network that are remembered after their tasks have left the state.
    private static let limit = 256

    /// The addresses by network ID, oldest first.
    private var vanished: [String: [IPv4Address]] = [:]

    /// The lost addresses of a network.
    subscript(network: OverlayNetwork) -> [IPv4Address] {
        (network.lostAddresses ?? []) + (vanished[network.id] ?? [])
    }

    /// Notes the tasks that have left the state without being stopped first. An address is forgotten when somebody has it again.
    mutating func follow(from former: NetworkState?, to state: NetworkState, nodeID: String) {
        var next: [String: [IPv4Address]] = [:]
        for network in state.networks {
            var addresses = vanished[network.id] ?? []
            if let old = former?.networks.first(where: { $0.id == network.id }), old.endpoints != network.endpoints {
                addresses += old.lostAddresses ?? []
                addresses += old.endpoints.filter { $0.isReady && $0.nodeID != nodeID }.map(\.address)
            }
            guard !addresses.isEmpty else { continue }
            var taken = Set(network.endpoints.map(\.address) + network.nodePeers.map(\.address))
            taken.formUnion((network.services.map(\.address) + [network.nodeAddress]).compactMap(\.self))
            next[network.id] = Array(addresses.filter { taken.insert($0).inserted }.suffix(Self.limit))
        }
        vanished = next
    }
}
