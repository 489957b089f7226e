package import Model
import Overlay
package import Platform
import Store

extension SubnetPool {
    /// The first of the usual ones that is free and outside of `pools`, unless those are very large.
    package static func ingressSubnet(beside pools: [IPv4Prefix], avoiding used: [IPv4Prefix]) -> IPv4Prefix? {
        let avoided = used + pools.filter { $0.length >= 12 }
        return ingressDefaults.first { !avoided.contains(where: $0.overlaps) }
    }
}

extension Snapshot {
    /// Subnets that hosts have routes, addresses or name servers in.
    package var hostSubnets: [IPv4Prefix] {
        // Most hosts of a cluster say the same.
        Set(presentNodes.flatMap { $0.description.hostNetwork?.subnets ?? [] }).sorted()
    }

    /// All nodes but those that have left and are only remembered.
    package var presentNodes: [Node] { all(Node.self) { !$0.status.hasLeft } }

    /// The ranges from which new networks get their subnets.
    package var addressPool: AddressPool {
        all(Cluster.self).first.map { AddressPool(ranges: $0.defaultAddressPool, subnetSize: $0.subnetSize) }
            ?? .standard
    }

    /// A subnet from the pools that neither a network nor a host uses; nil if there is none.
    ///
    /// - Parameter length: of its prefix; nil for the cluster's usual one.
    package func freeSubnet(length: Int? = nil) -> IPv4Prefix? {
        addressPool.freeSubnet(length: length, besides: all(Network.self).compactMap(\.subnet), hosts: hostSubnets)
    }

    /// A new network of the cluster's own, with room for 4,000 tasks and nodes if the pools have that. Its ID is added to a name that
    /// a user has taken.
    package func largeNetwork(named name: String, id: String, at now: Timestamp) -> Network {
        let length = 20
        var network = Network(id: id, createdAt: now, name: name + (named(Network.self, name).isEmpty ? "" : "-\(id)"))
        // Without a subnet it gets one of the usual size.
        if addressPool.prefixes.contains(where: { $0.length < length }), let subnet = freeSubnet(length: length) {
            network.ipam.config = [.init(subnet: "\(subnet)", gateway: "\(subnet.first.advanced(by: 1))")]
        }
        return network
    }

    /// A subnet for the ingress network, which every task with a published port is on; nil if there is none.
    package func freeIngressSubnet() -> IPv4Prefix? {
        SubnetPool.ingressSubnet(
            beside: addressPool.prefixes, avoiding: all(Network.self).compactMap(\.subnet) + hostSubnets)
    }
}
