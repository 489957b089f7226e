package import Platform

/// What a node knows about itself and its host. It contains no secrets.
package struct NodeReport: Codable, Sendable, Equatable {
    /// An IPv4 address of the host, with the length of its subnet.
    package struct Address: Codable, Sendable, Equatable {
        package var interface: String
        package var prefix: IPv4Prefix

        package init(interface: String, prefix: IPv4Prefix) { (self.interface, self.prefix) = (interface, prefix) }
    }

    /// The ports on which other nodes reach this one.
    package struct Ports: Codable, Sendable, Equatable {
        /// TCP.
        package var cluster: UInt16
        /// UDP, for VXLAN.
        package var dataPath: UInt16
        /// UDP, for encrypted networks.
        package var wireGuard: UInt16

        package init(cluster: UInt16, dataPath: UInt16, wireGuard: UInt16) {
            (self.cluster, self.dataPath, self.wireGuard) = (cluster, dataPath, wireGuard)
        }
    }

    package var name: String
    package var version: String
    /// The distribution and the kernel.
    package var system: String
    package var ports: Ports
    package var addresses: [Address]
    /// The address that the daemon's settings tell it to advertise.
    package var configuredAddress: IPv4Address?
    /// Whether the node has a session with the leader; nil outside of a cluster.
    package var isConnected: Bool?
    /// The versions of the helper programs that are installed, by name.
    package var programs: [String: String] = [:]
    /// `ufw` or `firewalld`, if one is installed.
    package var firewall: String?
    /// Nil if the host has none.
    package var publicAddresses: [String]?
    /// The ports that are open at these addresses; nil if that is not known.
    package var openPorts: [OpenPort]?
    /// The IDs of the nodes that do not answer its packets on an overlay network; nil if it has sent none.
    package var silentPeers: [String]?
    /// The IDs of the nodes that answer pings there, but no TCP packets; nil if it has sent none.
    package var peersWithoutTCP: [String]?
    package var findings: [Finding] = []

    package init(name: String, version: String, system: String, ports: Ports, addresses: [Address]) {
        (self.name, self.version, self.system) = (name, version, system)
        (self.ports, self.addresses) = (ports, addresses)
    }

    /// Records a finding about this node.
    package mutating func add(_ severity: Finding.Severity, _ check: Finding.Check, _ problem: String, advice: String) {
        findings.append(Finding(severity, check, on: name, problem, advice: advice))
    }
}
