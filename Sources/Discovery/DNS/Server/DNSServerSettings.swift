public import Platform

/// How a node serves the cluster's domain.
public struct DNSServerSettings: Sendable {
    /// Servers for names outside of the domain.
    public enum Upstreams: Sendable, Equatable {
        /// Nobody: such queries are refused.
        case none
        /// The host's own name servers.
        case host
        /// The name servers in a file in the form of resolv.conf(5), which may change.
        case file(String)
        case servers([SocketAddress])
    }

    /// Where queries are taken, over UDP and TCP.
    public var address = SocketAddress.ipv4(.loopback, 8600)
    public var domain = "consul"
    /// One label. Names are found with and without it: `web.service.dc1.consul`.
    public var datacenter = "dc1"
    /// For how many seconds clients may keep records of services, and of nodes.
    public var serviceTimeToLive: UInt32 = 0
    public var nodeTimeToLive: UInt32 = 0
    /// Leaves out instances in the state warning too.
    public var onlyPassing = false
    public var upstreams = Upstreams.host

    /// Threads that answer datagrams; nil: one for each processor, up to four.
    public var threads: Int?

    public init() {}
}
