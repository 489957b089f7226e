import APIClient
import Doctor
import Model
package import Platform

/// Chooses the address at which other nodes reach a host. Private networks come first, because they need no tunnels.
package struct AddressChoice: Sendable {
    let network: IPv4Prefix?

    /// - Parameter network: the range in which the addresses must be.
    package init(network: IPv4Prefix?) { self.network = network }

    /// - Parameter members: the addresses of nodes that are in the cluster already.
    /// - Returns: an address for each host; nil for a host without IPv4.
    func addresses(of hosts: [NodeReport], beside members: [IPv4Address]) throws(Failure) -> [IPv4Address?] {
        let all = hosts.map(candidates(of:))
        let parties = all.filter { !$0.isEmpty }.map { $0.map(\.address) } + members.map { [$0] }
        let isAllPrivate = parties.allSatisfy { $0.contains(where: \.isPrivate) }
        var chosen: [IPv4Address?] = []
        for (host, candidates) in zip(hosts, all) {
            if candidates.isEmpty, network == nil {
                chosen.append(nil)
                continue
            }
            // Where not all hosts have a private network, those that share one still use it.
            let isShared = { (subnet: IPv4Prefix) in
                !isAllPrivate && subnet.address.isPrivate && !Self.isOnPublicInterface(subnet, of: host)
                    && parties.count { $0.contains(where: subnet.contains) } > 1
            }
            let preferences: [(IPv4Prefix) -> Bool] = [
                isShared,
                { $0.address.isPrivate == isAllPrivate },
                { subnet in members.allSatisfy(subnet.contains) },
                { !Self.isOnPublicInterface($0, of: host) },
                { subnet in parties.allSatisfy { $0.contains(where: subnet.contains) } },
            ]
            let best = preferences.reduce(candidates) { $0.contains(where: $1) ? $0.filter($1) : $0 }
            // Further addresses in the same subnet are aliases.
            guard let first = best.first, best.allSatisfy({ first.contains($0.address) }) else {
                let list = host.addresses.filter { !$0.prefix.address.isLoopback }.map {
                    "\($0.prefix) on \($0.interface)"
                }
                throw Failure(
                    "cannot choose the address of \(host.name) for the cluster among: \(list.joined(separator: ", "))",
                    hint: "Name the range in which the nodes reach each other with --network CIDR.")
            }
            chosen.append(first.address)
        }
        return chosen
    }

    private func candidates(of host: NodeReport) -> [IPv4Prefix] {
        if let address = host.configuredAddress { return [IPv4Prefix(address: address, length: 32)] }
        return host.addresses.filter { entry in
            network?.contains(entry.prefix.address) ?? !HostNetwork.isLocalInterface(entry.interface)
        }.map(\.prefix)
    }

    /// A private address beside a public one may only be the anchor of a floating address, as at DigitalOcean.
    private static func isOnPublicInterface(_ prefix: IPv4Prefix, of host: NodeReport) -> Bool {
        let interface = host.addresses.first { $0.prefix == prefix }?.interface
        return host.addresses.contains { $0.interface == interface && $0.prefix.address.isPublic }
    }
}
