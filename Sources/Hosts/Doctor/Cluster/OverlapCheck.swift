import APIClient
import Model
import Platform

/// Finds networks whose subnets probably hide machines that a host reaches by its default route. Pure.
///
/// A subnet that overlaps one of the host's own is left out: the node reports that itself, as an error.
struct OverlapCheck {
    private static let namedNetworks = 5
    /// `br-` and 12 digits of a network's ID. The host's own bridges have other names, such as `br-lan`.
    private static let bridgeNameLength = 15

    private typealias NamedSubnet = (name: String, subnet: IPv4Prefix)

    private let overlays: [NamedSubnet]

    /// - Parameter pool: networks in a pool that the administrator has chosen are not reported.
    init(networks: [Network], pool: AddressPool?) {
        let chosen = pool?.isDefault == false ? pool?.prefixes ?? [] : []
        overlays = networks.flatMap { network -> [NamedSubnet] in
            let subnets = (network.ipam.config ?? []).compactMap { $0.subnet.flatMap { IPv4Prefix($0) } }
            return subnets.filter { subnet in !chosen.contains { $0.contains(subnet) } }.map {
                (network.networkName, $0)
            }
        }.sorted { $0.subnet < $1.subnet }
    }

    /// Returns one warning for each range. Overlay networks are reported on the first node that is in the range.
    func findings(on hosts: [(node: Node, report: NodeReport)]) -> [Finding] {
        var findings: [Finding] = []
        var reported: Set<IPv4Prefix> = []
        for (node, report) in hosts {
            let local = report.addresses.filter { Self.isContainerBridge($0.interface) }
            let own = (node.description.hostNetwork?.subnets ?? []).filter { subnet in
                !local.contains { $0.prefix.network == subnet }
            }
            let bridges: [NamedSubnet] = local.filter { $0.interface.hasPrefix(bytes: "br-") }.map {
                ($0.interface, $0.prefix.network)
            }
            for range in Set(own.map(HostNetwork.surroundings)).sorted() {
                let hiding = (bridges + overlays.filter { !reported.contains($0.subnet) }).filter { network in
                    range.overlaps(network.subnet) && !own.contains(where: network.subnet.overlaps)
                }
                guard !hiding.isEmpty else { continue }
                reported.formUnion(hiding.map(\.subnet))
                findings.append(Self.finding(about: hiding, in: range, on: node.displayName))
            }
        }
        return findings
    }

    private static func isContainerBridge(_ name: String) -> Bool {
        name.hasPrefix(bytes: "br-") ? name.utf8.count == bridgeNameLength : HostNetwork.isLocalInterface(name)
    }

    private static func finding(about networks: [NamedSubnet], in range: IPv4Prefix, on node: String) -> Finding {
        let rest = networks.count - namedNetworks
        let names = networks.prefix(namedNetworks).map { "\($0.name) (\($0.subnet))" }.joined(separator: ", ")
        return Finding(
            .warning, .network, on: node,
            "the host's network is in \(range), which overlaps \(names)\(rest > 0 ? " and \(rest) more" : ""). "
                + "Containers on such a network cannot reach other machines in its subnet",
            advice:
                "If there are such machines, remove the network and create it again with another subnet. "
                + "'clusterctl network pool' sets the range for new networks of the cluster.")
    }
}
