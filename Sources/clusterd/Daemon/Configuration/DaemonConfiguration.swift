public import DNS
import Engine
public import Images
public import Model
public import Platform

/// The settings of `clusterd`: flags over the configuration file over defaults.
public struct DaemonConfiguration: Sendable {
    public var dataDirectory = "/var/lib/clusterd"
    public var runDirectory = "/run/clusterd"
    /// Where the Engine API is served; the first is the default of local clients.
    public var hosts: [SocketAddress] = []
    /// Where Docker's clients look by default; nil if this daemon leaves that alone.
    public var dockerSocket: String?
    /// The node's name in the cluster; nil means the host's name.
    public var name: String?
    /// The node's resources besides processors and memory.
    public var genericResources: [GenericResource] = []
    /// The cluster port: Raft, dispatch, forwarded API calls and joins.
    public var listenAddress = SocketAddress.ipv4(IPv4Address.any, 2377)
    /// Where other nodes reach the cluster port; nil means from the route to them.
    public var advertiseAddress: SocketAddress?
    /// Where other nodes' VXLAN devices send to; nil means the advertised address.
    public var dataPathAddress: IPv4Address?
    /// The addresses at which the internet reaches the host; empty for those of its interfaces.
    public var publicAddresses: [String] = []
    /// The bytes that containers leave to the system and the daemon; nil for the default, and zero for none.
    public var systemMemory: Int64?
    public var dataPathPort: UInt16 = 4789
    /// Where this node receives the packets of encrypted networks.
    public var wireGuardPort: UInt16 = 4788
    /// Where this node receives the packets of other sites; 0 for a node that is to have no tunnels.
    public var sitePort: UInt16 = 4787
    /// Where the subnet of the bridge between containers and host comes from; nil for the default range.
    public var gatewayPool: IPv4Prefix?
    /// Certificate and key of the API over TCP; nil for the cluster's own.
    public var apiTLS: APITLSFiles?
    /// Serve the API over TCP to anybody, without TLS.
    public var opensAPI = false
    /// Serve the dashboard at `/dashboard/` of the API, with login by token.
    var servesDashboard = false
    /// Where calls that change something are written down.
    public enum AuditLogPlace: Sendable, Equatable {
        /// `audit.log` in the data directory.
        case standard
        case file(String)
        case off
    }
    public var auditLog = AuditLogPlace.standard
    /// The log driver that sends it to a server, with its options; nil for none.
    var auditLogDriver: String?
    var auditLogOptions: [String: String] = [:]
    /// Write down as well what comes in on the discovery port.
    public var auditsDiscovery = false
    var logRetention = LogRetention()
    /// The values of `discovery-addr`; nil if it is not set.
    var givenDiscoveryAddresses: [SocketAddress]?
    /// Where the Consul HTTP API is served.
    public var discoveryAddresses: [SocketAddress] { givenDiscoveryAddresses ?? [.ipv4(.loopback, 8500)] }
    /// How names of services and nodes are answered over DNS. The datacenter is that of the Consul HTTP API, too.
    public var names = DNSServerSettings()
    /// Whether they are.
    public var servesNames = true
    /// Whether checks of services may run programs on this host and in its containers.
    public var allowsScriptChecks = false
    /// Whether a manager that leads serves reads by its lease. Otherwise a majority confirms each, which needs no reliable clocks.
    public var readsByLease: Bool = false
    public var metricsAddress: SocketAddress?
    /// Where a manager serves the cluster's registry; nil for nowhere.
    public var registryAddress: SocketAddress?
    /// Whether nodes get images from each other, and services' images their digests.
    public var sharesImages = true
    /// Directories whose content is the same on all nodes, so that it keeps no task on this one.
    public var sharedPaths: [String] = []
    /// `runc`, `crun`, `runsc` or a path; nil takes the quickest that works.
    public var runtime: String?
    /// The ulimits of new containers that do not set them.
    var defaultLimits: [ResourceLimit] = []
    /// Whether containers get a user namespace unless an administrator opts out.
    public var requiresUserNamespace = false
    /// Whether published ports answer on IPv6 as well.
    public var publishesOnIPv6 = true
    /// Where vendors describe devices by the Container Device Interface; nil for the usual places.
    public var deviceDirectories: [String]?
    /// Mirrors, proxies and the like.
    public var registries = RegistrySettings()
    /// Entries of the managers' log after which a snapshot of their state is taken; nil: as is best for most.
    public var snapshotEntries: UInt64?
    /// Make the cluster anew with this manager alone: its quorum is lost.
    public var forcesNewCluster = false
    public var logLevel = Logger.Level.info
    public var logFormat = Logger.Format.text

    public init() {}

    /// The audit log's path; nil for none.
    public var auditLogPath: String? {
        switch auditLog {
        case .standard: dataDirectory + "/audit.log"
        case .file(let path): path
        case .off: nil
        }
    }

    /// The address of the API's unix socket that every node has.
    public var controlSocket: SocketAddress { hosts.first ?? .unix(runDirectory + "/clusterd.sock") }
}

/// Why the daemon could not start as asked; the text says what to change.
public struct ConfigurationError: Error, CustomStringConvertible {
    public let description: String

    public init(_ description: String) { self.description = description }
}
