import Model
public import Platform

/// Where a node's part of the cluster's networks lives, and what its kernel objects are called.
///
/// Every name is derived from ids alone, so that the next process finds what this one made.
public struct NodeNetworkConfiguration: Sendable {
    public var nodeID: String
    /// Namespaces are pinned under `netns/<node id>` of it.
    public var runDirectory: String
    /// The namespace that plays the host; nil is the process's own.
    public var hostNamespace: NetworkNamespace?
    /// This node's address on the underlay, where its VXLAN traffic comes from.
    public var dataPathAddress: IPv4Address
    /// The addresses at which the internet reaches the host; empty for those of its interfaces.
    public var publicAddresses: [String] = []
    /// How the other nodes are reached at present.
    public var paths: @Sendable () -> SitePaths = { SitePaths() }
    /// Whether the node answers the probes of other nodes, and sends its own.
    public var probesPaths = false
    /// UDP port of VXLAN, the same on all nodes.
    public var dataPathPort: UInt16
    /// UDP port of encrypted tunnels, which other nodes hear of.
    public var wireGuardPort: UInt16
    /// The control group for `wireguard-go`; nil for that of this process.
    public var wireGuardCgroup: String?
    /// Where the subnet of the gateway bridge comes from.
    public var gatewayPool: SubnetPool
    /// The host's name servers, which no new subnet hides.
    public var nameServers: @Sendable () -> [IPv4Address]
    /// How often the kernel is looked at for drift; nil: only when `repair` is called.
    public var repairInterval: Duration?
    /// How long new connections wait while the only task of their service is being replaced.
    var successorWait: Duration = .seconds(30)
    /// Nil publishes ports on IPv4 only.
    public var relayLaunch: RelayLaunch?

    public init(
        nodeID: String, runDirectory: String, hostNamespace: NetworkNamespace? = nil, dataPathAddress: IPv4Address,
        dataPathPort: UInt16 = 4789, wireGuardPort: UInt16 = 4788, wireGuardCgroup: String? = nil,
        gatewayPool: SubnetPool = .gatewayDefault,
        nameServers: @escaping @Sendable () -> [IPv4Address] = { [] }, repairInterval: Duration? = .seconds(10),
        relayLaunch: RelayLaunch? = nil
    ) {
        self.nodeID = nodeID
        self.runDirectory = runDirectory
        self.hostNamespace = hostNamespace
        self.dataPathAddress = dataPathAddress
        self.dataPathPort = dataPathPort
        self.wireGuardPort = wireGuardPort
        self.wireGuardCgroup = wireGuardCgroup
        self.gatewayPool = gatewayPool
        self.nameServers = nameServers
        self.repairInterval = repairInterval
        self.relayLaunch = relayLaunch
    }

    /// Six digits that stand for the node where a name must be short.
    var nodeTag: String { StableHash.text(of: nodeID.utf8, digits: 6) }
    static let gatewayPrefix = "mgw-"
    var gatewayBridge: String { "\(Self.gatewayPrefix)\(nodeTag)" }
    /// The interface that `NodeNetwork.removeHostLeg` removes.
    var ingressLeg: String { Self.ingressPrefix + nodeTag }
    static let ingressPrefix = "min-"
    /// Whether an interface of the host was made by a node's network, this one's or another's.
    public static func isOwnInterface(_ name: String) -> Bool {
        [gatewayPrefix, ingressPrefix, WireGuardInterface.prefix, SiteInterface.prefix, FloatingAddress.label]
            .contains { name.hasPrefix($0) }
    }
    static let tablePrefix = "martlet-"
    var hostTable: String { "\(Self.tablePrefix)\(nodeTag)" }
    var policyTable: String { "\(Self.tablePrefix)policy-\(nodeTag)" }
    var senderTable: String { "\(Self.tablePrefix)senders-\(nodeTag)" }
    var relay: PortRelay { PortRelay(socket: "\(runDirectory)/relay-\(nodeTag)", launch: relayLaunch, host: host) }
    var namespaceDirectory: String { "\(runDirectory)/netns/\(nodeID)" }

    private static let networkPrefix = "network-"
    private static let sandboxPrefix = "sandbox-"

    var host: Place { Place(namespace: hostNamespace) }

    /// `wireguard-go` has a socket named after its interface, in one folder for the whole machine. So the name says more than that of other
    /// interfaces.
    var wireGuard: WireGuardInterface {
        WireGuardInterface(
            name: WireGuardInterface.prefix + StableHash.text(of: namespaceDirectory.utf8, digits: 10),
            namespace: .open("\(namespaceDirectory)/wireguard"), host: host,
            directory: "\(runDirectory)/wireguard/\(nodeID)", cgroup: wireGuardCgroup)
    }

    var sites: SiteInterface {
        SiteInterface(
            name: SiteInterface.prefix + StableHash.text(of: namespaceDirectory.utf8, digits: 10),
            table: "\(Self.tablePrefix)sites-\(nodeTag)", address: SiteAddress(of: nodeID), host: host,
            cgroup: wireGuardCgroup.map { $0 + "-sites" })
    }

    /// The proxy's floating address, as far as this node holds it.
    public var floatingAddress: FloatingAddress {
        FloatingAddress(path: "\(runDirectory)/floating-address", host: host, launch: relayLaunch)
    }

    func networkNamespace(_ networkID: String) -> NetworkNamespace {
        .open("\(namespaceDirectory)/\(Self.networkPrefix)\(networkID)")
    }

    func sandboxNamespace(_ taskID: String) -> NetworkNamespace {
        .open("\(namespaceDirectory)/\(Self.sandboxPrefix)\(taskID)")
    }

    private static let containerPrefix = "container-"

    /// What stands for a task's id where the sandbox is that of a container without a task.
    static func sandboxID(ofContainer id: String) -> String { containerPrefix + id }

    /// The container whose sandbox it is; nil for a task's.
    static func container(ofSandbox id: String) -> String? {
        id.hasPrefix(containerPrefix) ? String(id.dropFirst(containerPrefix.count)) : nil
    }

    /// The sandboxes that belong to the node itself.
    static let ownSandboxes = [IngressRules.sandboxID, NodeNetwork.proxyID]

    /// The ids of the networks and tasks whose namespaces are pinned here, ordered, without `ownSandboxes`.
    func pinned() throws -> (networks: [String], tasks: [String]) {
        guard Files.isDirectory(namespaceDirectory) else { return ([], []) }
        let names = try Files.list(namespaceDirectory).sorted()
        func ids(_ prefix: String) -> [String] {
            names.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
        }
        return (ids(Self.networkPrefix), ids(Self.sandboxPrefix).filter { !Self.ownSandboxes.contains($0) })
    }

    /// The bridge port of a task in each of its networks' namespaces.
    static func overlayPort(_ taskID: String) -> String { "mo" + StableHash.text(of: taskID.utf8, digits: 12) }
    /// The port of a task's leg on the gateway bridge.
    static func gatewayPort(_ taskID: String) -> String { "mg" + StableHash.text(of: taskID.utf8, digits: 12) }

    /// Ids become file names: letters, digits, `.`, `_`, `-`, not starting with a dot.
    static func isSafeName(_ id: String) -> Bool {
        !id.isEmpty && id.utf8.count <= 128 && id.first != "."
            && id.utf8.allSatisfy {
                switch $0 {
                case 48...57, 65...90, 97...122, UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"): true
                default: false
                }
            }
    }
}
