/// The data of the DNS server. It reads from several threads at once, so everything is in memory.
///
/// Names and tags are compared without regard to the case of ASCII letters; the server asks in lower case.
public protocol ServiceDirectory: Sendable {
    /// Another number after each change of what the functions below return. Answers are kept encoded until then.
    var revision: UInt64 { get }

    /// False while the content is not known yet. A missing name then gets SERVFAIL, because clients would cache NXDOMAIN.
    var isLoaded: Bool { get }

    /// The instances of a service, or those that have the tag; nil if there are none at all. Instances in the state
    /// critical may be left out: a service that has only these exists, but has no addresses.
    func instances(of service: String, tag: String?) -> [DirectoryEntry]?

    /// The node of this name, with its address.
    func node(named name: String) -> DirectoryEntry?

    /// The names of an address, without the domain: `host1.node.dc1`.
    func names(of address: HostAddress) -> [String]

    /// What the prepared query of that name finds for a client; nil if there is none.
    func choice(ofQuery name: String, for client: HostAddress?) -> DirectoryChoice?
}

extension ServiceDirectory {
    /// The content is known from the start.
    public var isLoaded: Bool { true }

    /// There are no prepared queries.
    public func choice(ofQuery name: String, for client: HostAddress?) -> DirectoryChoice? { nil }
}

/// Instances that a prepared query has found. All of them are given out.
public struct DirectoryChoice: Sendable {
    /// The nearest ones first.
    public var entries: [DirectoryEntry]
    /// How many of them are the nearest: they come first in the answer, too.
    public var nearest: Int
    /// For how many seconds clients may keep them; nil for as long as other services.
    public var timeToLive: UInt32?

    public init(entries: [DirectoryEntry], nearest: Int = 0, timeToLive: UInt32? = nil) {
        self.entries = entries
        self.nearest = nearest
        self.timeToLive = timeToLive
    }
}

/// An instance of a service on a node, or a node by itself.
public struct DirectoryEntry: Sendable, Hashable {
    /// The state of the worst check of the instance and of its node.
    public enum Health: Sendable, Hashable {
        case passing
        case warning
        case critical
    }

    /// The name of the node.
    public var node: String
    /// An IP address or a host name; empty: the address of the node.
    public var address: String
    public var nodeAddress: String
    /// The IPv6 address of what has an IPv4 address above, or the other way round; empty if it has one only.
    public var otherAddress: String
    public var port: Int
    /// The share of an instance among others, for clients that heed SRV records.
    public var weight: Int
    /// Given out as TXT records, `key=value`.
    public var meta: [String: String]
    public var health: Health

    public init(
        node: String, address: String = "", nodeAddress: String, port: Int = 0, weight: Int = 1,
        meta: [String: String] = [:], health: Health = .passing, otherAddress: String = ""
    ) {
        self.node = node
        self.address = address
        self.nodeAddress = nodeAddress
        self.port = port
        self.weight = weight
        self.meta = meta
        self.health = health
        self.otherAddress = otherAddress
    }
}
