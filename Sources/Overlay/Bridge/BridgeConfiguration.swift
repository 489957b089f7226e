import Glibc
public import Platform

/// Where an engine's bridges and sandboxes live, and what its kernel objects are called.
///
/// Below `bridges/ENGINE` of the run directory are the pinned namespaces, and a file for each bridge, made before the interface:
/// so the next process finds both.
public struct BridgeConfiguration: Sendable {
    public var engineID: String
    public var runDirectory: String
    /// The namespace that plays the host; nil is the process's own.
    public var hostNamespace: NetworkNamespace?
    /// Where subnets come from, in this order.
    public var pools: [SubnetPool]
    /// The host's name servers, which no new subnet hides.
    public var nameServers: @Sendable () -> [IPv4Address]
    /// How often the kernel is looked at for drift; nil: only when `repair` is called.
    public var repairInterval: Duration?
    /// Nil publishes ports on IPv6 only for containers that have an IPv6 address.
    public var relayLaunch: RelayLaunch?

    /// As many large subnets as the first pool has, then 256 small ones.
    public static let defaultPools = [
        SubnetPool.gatewayDefault,
        SubnetPool(base: IPv4Prefix(address: IPv4Address(192, 168, 0, 0), length: 16), subnetLength: 24),
    ]

    public init(
        engineID: String, runDirectory: String, hostNamespace: NetworkNamespace? = nil,
        pools: [SubnetPool] = Self.defaultPools, nameServers: @escaping @Sendable () -> [IPv4Address] = { [] },
        repairInterval: Duration? = .seconds(10), relayLaunch: RelayLaunch? = nil
    ) {
        self.engineID = engineID
        self.runDirectory = runDirectory
        self.hostNamespace = hostNamespace
        self.pools = pools
        self.nameServers = nameServers
        self.repairInterval = repairInterval
        self.relayLaunch = relayLaunch
    }

    var host: Place { Place(namespace: hostNamespace) }
    var table: String {
        "\(NodeNetworkConfiguration.tablePrefix)bridges-\(StableHash.text(of: engineID.utf8, digits: 6))"
    }

    var relay: PortRelay {
        PortRelay(
            socket: "\(runDirectory)/relay-\(StableHash.text(of: engineID.utf8, digits: 6))", launch: relayLaunch,
            host: host)
    }
    private static func root(_ runDirectory: String) -> String { "\(runDirectory)/bridges" }
    var directory: String { "\(Self.root(runDirectory))/\(engineID)" }

    private static let bridgePrefix = "bridge-"
    private static let sandboxPrefix = "sandbox-"

    func bridgeFile(_ bridge: String) -> String { "\(directory)/\(Self.bridgePrefix)\(bridge)" }
    func sandboxNamespace(_ id: String) -> NetworkNamespace { .open("\(directory)/\(Self.sandboxPrefix)\(id)") }

    /// The names of the bridges and the ids of the sandboxes that were made here, ordered.
    func present() throws -> (bridges: [String], sandboxes: [String]) {
        guard Files.isDirectory(directory) else { return ([], []) }
        let names = try Files.list(directory).sorted()
        func rest(_ prefix: String) -> [String] {
            names.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
        }
        return (rest(Self.bridgePrefix), rest(Self.sandboxPrefix))
    }

    static let portPrefix = "mb"
    /// The port of a sandbox on a network's bridge.
    static func port(of sandbox: String, on networkID: String) -> String {
        portPrefix + StableHash.text(of: "\(sandbox)/\(networkID)".utf8, digits: 12)
    }

    // MARK: Subnets

    /// - Throws: `OverlayError` that says what to do where all pools are used up.
    func freeSubnet(avoiding others: [IPv4Prefix]) throws -> IPv4Prefix {
        let nameServers = nameServers()
        let own = try host.run { try HostSubnet.all(nameServers: nameServers) }
        for pool in pools {
            var pool = pool
            if let subnet = try? pool.allocate(avoiding: own.map(\.prefix) + others) { return subnet }
        }
        throw OverlayError(
            .subnetsExhausted,
            "all predefined address pools have been fully subnetted "
                + "(\(pools.map { "\($0.base)" }.joined(separator: ", ")); networks and the host's own routes use them). "
                + "Choose a subnet with --subnet, or remove networks that are not in use")
    }

    // MARK: Removal

    /// The engines that have bridges or sandboxes below a run directory.
    public static func engines(in runDirectory: String) throws -> [String] {
        let root = root(runDirectory)
        guard Files.isDirectory(root) else { return [] }
        return try Files.list(root).filter {
            NodeNetworkConfiguration.isSafeName($0) && Files.isDirectory("\(root)/\($0)")
        }
    }

    /// Whether any engine has containers on its networks below a run directory.
    public static func hasSandboxes(in runDirectory: String) throws -> Bool {
        try engines(in: runDirectory).contains {
            try !BridgeConfiguration(engineID: $0, runDirectory: runDirectory).present().sandboxes.isEmpty
        }
    }

    /// The names of the bridges that engines made below a run directory.
    public static func bridges(in runDirectory: String) throws -> [String] {
        try engines(in: runDirectory).flatMap {
            try BridgeConfiguration(engineID: $0, runDirectory: runDirectory).present().bridges
        }
    }

    /// Removes bridges, the rules that let their packets through other firewalls, and the files that name them.
    func removeBridges(_ bridges: [String]) throws {
        try host.run {
            // A port would otherwise stay until the kernel frees its namespace, which an open socket can delay for minutes.
            try HostBridge.removePorts(of: Set(bridges), except: [])
            try GatewayBridge.removeInterfaces(bridges)
            try OtherFirewalls.withdraw(bridges)
        }
        for bridge in bridges { try Files.unlink(bridgeFile(bridge)) }
    }

    /// Removes the engine's sandboxes, bridges, rules and settings. Does nothing if there are none. Its containers must have
    /// ended.
    public func removeAll() throws {
        guard Files.isDirectory(directory) else { return }
        relay.stop()
        let present = try present()
        for id in present.sandboxes { try sandboxNamespace(id).remove() }
        try removeBridges(present.bridges)
        let table = table
        try host.run {
            try PacketFilter().remove(table)
            try PacketFilter().removeIfPresent(table, .ipv6)
        }
        for directory in [directory, Self.root(runDirectory)] { rmdir(directory) }
    }
}
