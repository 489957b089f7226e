import APIClient
import Diagnosis
package import Platform

/// Chooses the address at which other nodes reach a host. Private networks come first, because overlay traffic is not encrypted.
package struct AddressChoice: Sendable {
    /// Interfaces of loopback, containers and virtual machines begin like this.
    private static let localInterfaces = ["lo", "docker", "br-", "virbr", "lxcbr", "lxdbr", "cni", "podman", "mgw-"]
    private static let privateRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10"]
        .compactMap { IPv4Prefix($0) }

    private let network: IPv4Prefix?

    /// - Parameter network: the range in which the addresses must be.
    package init(network: IPv4Prefix?) { self.network = network }

    /// - Parameter members: the addresses of nodes that are in the cluster already.
    /// - Returns: an address for each host.
    func addresses(of hosts: [NodeReport], beside members: [IPv4Address]) throws(Failure) -> [IPv4Address] {
        let all = hosts.map(candidates(of:))
        let parties = all.map { $0.map(\.address) } + members.map { [$0] }
        let isAllPrivate = parties.allSatisfy { $0.contains(where: Self.isPrivate) }
        let preferences: [(IPv4Prefix) -> Bool] = [
            { Self.isPrivate($0.address) == isAllPrivate },
            { subnet in parties.allSatisfy { $0.contains(where: subnet.contains) } },
        ]
        var chosen: [IPv4Address] = []
        for (host, candidates) in zip(hosts, all) {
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
            network?.contains(entry.prefix.address) ?? !Self.localInterfaces.contains(
                where: entry.interface.hasPrefix(bytes:))
        }.map(\.prefix)
    }

    private static func isPrivate(_ address: IPv4Address) -> Bool { privateRanges.contains { $0.contains(address) } }
}
