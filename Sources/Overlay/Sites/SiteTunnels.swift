import Glibc
public import Model
public import Platform

/// A node's WireGuard tunnels to the nodes of other sites. In a cluster with one site it only keeps a key.
///
/// The kernel work is done on a thread of its own. The tunnels outlive the daemon, as containers do.
public actor SiteTunnels {
    /// What the daemon's settings say about the tunnels.
    public struct Settings: Sendable {
        /// The file of the `SiteRecord`.
        let path: String
        /// The UDP port of the tunnels; 0 for a node that is to have none.
        let port: UInt16
        let listenAddress: SocketAddress

        public init(path: String, port: UInt16, listenAddress: SocketAddress) {
            self.path = path
            self.port = port
            self.listenAddress = listenAddress
        }
    }

    private enum Limits {
        static let look: Duration = .seconds(1)
        /// The looks between two comparisons of the interface and its rules with the kernel's.
        static let repair = 10
        /// The looks until a flaw of the paths is reported. Two endpoints are tried meanwhile.
        static let patience = 15
        /// Paths over the internet carry no more, whatever the uplinks do.
        static let mtu: ClosedRange<UInt32> = 1280...1500
    }

    private nonisolated let loop: EventLoop
    private nonisolated let wakes = Signal()
    private let log = Logger("sites")
    private let settings: Settings
    private let network: NodeNetworkConfiguration
    /// Nil on a node that cannot have tunnels.
    private var record: SiteRecord?
    private var saved: SiteRecord?
    private var links: SiteLinks
    /// The peers that this process has given WireGuard; nil before it has looked at the interface.
    private var peers: [SiteLinks.Peer]?
    private var looks = 0
    /// The looks since the paths had no flaw.
    private var flawedLooks = 0
    private var echoes: EchoSocket?
    private var isRemoved = false
    private lazy var isInKernel = SiteRecord.isInKernel(network.runDirectory)
    private var onPaths: @Sendable (SitePaths) -> Void = { _ in }
    private var listener: Signal?
    /// How this node reaches the others.
    public private(set) var paths = SitePaths() {
        didSet { if paths != oldValue { onPaths(paths) } }
    }
    /// What the node announces; nil if it cannot have tunnels.
    public private(set) var end: SiteEnd? {
        didSet { if end != oldValue { listener?.wake() } }
    }
    /// Why the tunnels do not work on this node, and what to do; nil if they do, or are not needed.
    public private(set) var problem: String? {
        didSet { if problem != oldValue { listener?.wake() } }
    }

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    /// Starts the thread; the kernel is first touched by `open`.
    public init(_ settings: Settings, _ network: NodeNetworkConfiguration) throws {
        self.settings = settings
        self.network = network
        loop = try EventLoop(name: "sites")
        links = SiteLinks(nodeID: network.nodeID, map: SiteMap())
    }

    deinit { loop.stop() }

    /// Reads the record, or creates one, and sets up the tunnels that it names.
    ///
    /// - Parameter onPaths: told of each change of `paths`.
    /// - Throws: `OverlayError` for the record of a later version.
    public func open(onPaths: @escaping @Sendable (SitePaths) -> Void) throws {
        self.onPaths = onPaths
        saved = try SiteRecord.read(settings.path, of: network.nodeID)
        record = saved
        links = SiteLinks(
            nodeID: network.nodeID, map: saved?.map ?? SiteMap(), endpoints: saved?.endpoints ?? [:],
            switched: Set(saved?.switched ?? []))
        look()
    }

    /// Watches the tunnels until the task is cancelled.
    public func run() async {
        await ControlLoop(
            to: "watch the tunnels between sites", on: loop.time, wokenBy: wakes, rest: .fixed(Limits.look)
        )
        .run {
            look()
            return links.map.members.isEmpty && problem == nil ? nil : .zero
        }
    }

    /// Wakes the listener from now on when `end` or `problem` has changed.
    public func report(to listener: Signal) { self.listener = listener }

    /// Reads the host's addresses and programs again soon.
    public func refresh() {
        looks = 0
        wakes.wake()
    }

    /// Takes the managers' map.
    public func follow(_ map: SiteMap) {
        guard map != links.map else { return }
        links.follow(map)
        // A new peer should not wait for the next look.
        attempt { try configure() }
        refresh()
    }

    /// Tries this host next for a node, which was found there.
    public func note(_ nodeID: String, at host: SocketAddress) {
        guard let member = links.map[nodeID] else { return }
        links.endpoints[nodeID] = host.withPort(member.end.tunnel.port).description
    }

    /// The managers' last map. It has no members in a cluster with one site.
    public var map: SiteMap { links.map }

    /// Puts the node into another private network. See `SiteEnd`.
    public func move(to network: String?, at localAddress: IPv4Address?) {
        record?.network = network
        record?.localAddress = localAddress
        // Until the managers send a new map, the former neighbours would be sought without a tunnel.
        var map = links.map
        if let own = map.members.firstIndex(where: { $0.nodeID == links.nodeID }) {
            (map.members[own].site, map.members[own].end.network) = (network, network)
            map.members[own].end.localAddress = localAddress
        }
        links.follow(map)
        looks = 0
        look()
    }

    /// Whether all other managers are in other sites, and no tunnel to one of them is up.
    public var isCutOff: Bool { links.isCutOff }

    /// The hosts at which managers of other sites may be reached without a tunnel.
    public var managerHosts: [SocketAddress] { links.managerEndpoints }

    /// What to do when tunnels do not come up.
    public static func advice(port: UInt16) -> String {
        "Allow UDP port \(port) between this node and the managers, in the firewalls of the hosts and of their providers"
    }

    /// Deletes the interface and the record, for a node that leaves its cluster.
    public func remove() throws {
        isRemoved = true
        (record, saved, peers) = (nil, nil, nil)
        links.follow(SiteMap())
        paths = SitePaths()
        try network.sites.remove()
        try Files.unlinkDurably(settings.path)
    }

    // MARK: Looks

    private func look() {
        attempt {
            if looks.isMultiple(of: Limits.repair) { try repair() }
            looks += 1
            guard peers != nil else { return }
            let interface = network.sites
            let echoes = try echoes ?? interface.openEchoSocket()
            self.echoes = echoes
            let attempts = links.look(
                try interface.readings(), answers: echoes.answers(), isRoutable: Underlay.isRoutable)
            flawedLooks = links.flaw == nil ? 0 : flawedLooks + 1
            try configure()
            try interface.set(attempts)
            echoes.send(to: links.peers.map { $0.addresses[0] })
            end?.links = links.map[network.nodeID]?.isManager == true ? links.directLinks : nil
        }
    }

    /// The paths and the record follow the links even if the kernel does not: a node of another site is never sent plain packets.
    private func attempt(_ work: () throws -> Void) {
        var failure: String?
        do { try work() } catch {
            failure = "the tunnels to other sites do not work: \(error)"
            looks = 0
        }
        paths = links.paths
        record?.map = links.map
        record?.endpoints = links.endpoints
        record?.switched = links.switched.sorted()
        do {
            if let record, record != saved { try record.write(to: settings.path) }
            saved = record
        } catch {
            if failure == nil, peers != nil { failure = "cannot save the tunnels to other sites: \(error)" }
        }
        if failure == nil, flawedLooks > Limits.patience { failure = links.flaw.map(describe) }
        if let failure, failure != problem { log.warning(failure) }
        problem = failure
    }

    private func describe(_ flaw: SiteLinks.Flaw) -> String {
        switch flaw {
        case .cutOff:
            "no tunnel to a manager works. \(Self.advice(port: settings.port))"
                + (links.endpoints.values.contains { $0.hasPrefix("[") }
                    ? ". Newer versions of wireguard-go fail with peers of both IP versions: see 'Tested versions' in the manual"
                    : "")
        case .notEncrypted:
            "its traffic to a node with another \(Label.site) is not encrypted, because no tunnel has worked yet. Open UDP port "
                + "\(settings.port) between them"
        case .relayedManager:
            "it reaches another manager only through a third one, so the cluster has no leader if that fails. Open UDP port "
                + "\(settings.port) between them, give them a common IP version, or make another node a manager"
        }
    }

    /// Describes this node again, and makes the kernel have the interface while the map names this node.
    private func repair() throws {
        if record == nil, settings.port > 0, !isRemoved {
            record = try? SiteRecord(nodeID: network.nodeID, runDirectory: network.runDirectory)
            // Its former record is lost, and with it the knowledge of its neighbours.
            if SiteAddress.contains(network.dataPathAddress) { record?.network = network.nodeID }
        }
        if let local = record?.localAddress { record?.localAddress = try Underlay.localAddress(formerly: local) }
        var described = try record?.end(port: settings.port, publicAddresses: network.publicAddresses)
        described?.links = end?.links
        end = described
        let interface = network.sites
        guard record != nil, links.map[network.nodeID] != nil || SiteAddress.contains(network.dataPathAddress) else {
            (peers, echoes, flawedLooks) = (nil, nil, 0)
            end?.links = nil
            return try interface.remove()
        }
        try WireGuard.checkPrograms(isInKernel: isInKernel)
        let rules = SiteRules(
            table: interface.table, interface: interface.name, listenAddress: settings.listenAddress,
            udpPorts: [network.dataPathPort, network.wireGuardPort])
        // A relayed packet has to fit into both tunnels, so all nodes use the same size.
        let uplink = links.map.members.map(\.end.mtu).min() ?? Limits.mtu.upperBound
        let mtu = min(max(uplink, Limits.mtu.lowerBound), Limits.mtu.upperBound) - Underlay.encryptionOverhead
        let isNew = try interface.ensure(rules, port: settings.port, mtu: mtu, isInKernel: isInKernel)
        // The peers of an earlier daemon stay until the first look has found out which tunnels are up.
        if peers == nil, !isNew { _ = links.look(try interface.readings()) { _ in false } }
        guard isNew || peers == nil else { return }
        peers = []
        try configure(isForced: true)
    }

    private func configure(isForced: Bool = false) throws {
        let wanted = links.peers
        guard let record, peers != nil, isForced || wanted != peers else { return }
        // After a failure, the next repair gives WireGuard all of its settings.
        peers = nil
        try network.sites.configure(privateKey: record.privateKey, port: settings.port, peers: wanted)
        peers = wanted
    }
}
