public import Platform

/// A node's report about its host's own network: the cluster's networks keep away from it, and users hear of conflicts.
public struct HostNetwork: Codable, Sendable, Equatable {
    /// Subnets that the host has routes, addresses, gateways or name servers in, ordered.
    public var subnets: [IPv4Prefix]
    /// Published ports that another program on the host uses, ordered.
    public var takenPorts: [TakenPort]
    /// Other problems of the node's networks, one sentence each.
    public var problems: [String]
    /// The addresses at which the internet reaches the host, IPv4 first; nil if none is known.
    public var publicAddresses: [String]?

    /// The most public addresses of a host.
    public static let addressLimit = 32

    public init(subnets: [IPv4Prefix] = [], takenPorts: [TakenPort] = [], problems: [String] = []) {
        self.subnets = subnets
        self.takenPorts = takenPorts
        self.problems = problems
    }

    /// The /16 around a subnet of a host. In clouds and offices, the host reaches the rest of it by its default route.
    public static func surroundings(of subnet: IPv4Prefix) -> IPv4Prefix {
        IPv4Prefix(address: subnet.address, length: min(subnet.length, 16)).network
    }

    enum CodingKeys: String, CodingKey {
        case subnets = "Subnets"
        case takenPorts = "TakenPorts"
        case problems = "Problems"
        case publicAddresses = "PublicAddresses"
    }

    /// A published port that does not lead to its service on this node.
    public struct TakenPort: Codable, Sendable, Hashable, Comparable {
        public var transport: TransportProtocol
        public var port: UInt16

        public init(transport: TransportProtocol, port: UInt16) {
            self.transport = transport
            self.port = port
        }

        enum CodingKeys: String, CodingKey {
            case transport = "Protocol"
            case port = "PublishedPort"
        }

        public static func < (left: Self, right: Self) -> Bool {
            (left.port, left.transport.rawValue) < (right.port, right.transport.rawValue)
        }
    }
}
