public import DNS
public import Images
public import Overlay
public import Platform

/// One node's images and containers, as the daemon opens them. It knows nothing of clusters.
public struct NodeEngine: Sendable {
    /// The control group above those of all engines of this machine.
    public static let cgroupRoot = "/martlet"

    /// Where the engine keeps its data, and which programs run its containers.
    public struct Configuration: Sendable {
        /// Names this installation's cgroups.
        public var engineID: String
        /// Outlives a reboot.
        public var dataDirectory: String
        /// Gone after a reboot.
        public var runDirectory: String
        /// `runc`, `crun`, `runsc` or a path; nil takes the quickest that works.
        public var runtime: String?
        /// Whether containers get a user namespace unless they opt out.
        public var requiresUserNamespace = false
        /// How the process is started that serves published ports on IPv6; nil for none.
        public var relay: RelayLaunch?
        /// The ulimits of new containers that do not set them, with lowercase names.
        public var defaultLimits: [ResourceLimit] = []
        public var conmon = "conmon"
        /// The paths of the daemon's own sockets, which containers may mount.
        public var apiSockets: [String] = []
        /// The cgroup above all of the node's containers.
        public var cgroupParent: String
        /// Nil lets containers take all memory and processes.
        public var reserve: SystemReserve?
        /// The daemon's own volume drivers, by name.
        public var volumeDrivers: [String: any VolumeDriver] = [:]
        /// Bytes that one image may unpack to.
        public var imageBytesLimit: Int64 = 64 << 30
        /// How the process is started that answers containers by name. Nil: containers of this node have no names, and ask the
        /// host's name servers by themselves.
        public var resolver: ResolverClient.Launch?
        /// Where networks without a chosen subnet get theirs.
        public var addressPools = BridgeConfiguration.defaultPools
        /// The host's name servers, which no new subnet hides.
        public var nameServers: @Sendable () -> [IPv4Address] = { [] }
        /// Mirrors, proxies and the like.
        public var registries = RegistrySettings()
        /// Where vendors describe devices by the Container Device Interface.
        public var deviceDirectories = CDIInventory.standardDirectories
        /// The namespace that plays the host for networks of this node; nil is the process's own.
        public var hostNamespace: NetworkNamespace?

        public init(engineID: String, dataDirectory: String, runDirectory: String, runtime: String? = nil) {
            self.engineID = engineID
            self.dataDirectory = dataDirectory
            self.runDirectory = runDirectory
            self.runtime = runtime
            cgroupParent = "\(NodeEngine.cgroupRoot)/\(engineID)"
        }
    }

    public let configuration: Configuration
    public let images: ImageStore
    /// Where images come from and go to.
    public var registries: Registries
    /// Images of services, which a prune leaves.
    public private(set) var keptImages = KeptImages()
    /// Finds images that other nodes have built or loaded.
    let peerImages = PeerImagesSlot()
    public let containers: ContainerEngine
    /// Answers tasks and other containers of this node by name.
    public let resolver: ResolverClient
    let networks: LocalNetworks

    /// Why the host's firewalls may block the node's own networks, one sentence each.
    package var bridgeProblems: [String] { get async { await networks.bridges.problems } }
    /// The event loop that the engine runs on.
    package var loop: EventLoop { containers.loop }
    /// The clock of the engine's event loop.
    public var time: any TimeSource { containers.loop.time }

    /// Opens images and containers, and adopts the containers that an earlier daemon left running.
    ///
    /// - Throws: `EngineError.unsupported` that says what is missing on this machine.
    public static func open(_ configuration: Configuration, loop: EventLoop) async throws -> NodeEngine {
        var limits = ImageStore.Limits()
        limits.bytes = configuration.imageBytesLimit
        let settled = limits
        let directory = configuration.dataDirectory + "/images"
        let images = try await runOnThread(named: "images") {
            try Files.createDirectories(directory, mode: 0o711)
            return try ImageStore(directory: directory, limits: settled, time: loop.time)
        }
        var engine = ContainerEngine.Configuration(
            dataDirectory: configuration.dataDirectory, runDirectory: configuration.runDirectory,
            cgroupParent: configuration.cgroupParent)
        engine.runtime = configuration.runtime
        engine.reserve = configuration.reserve
        configuration.reserve?.apply(to: configuration.cgroupParent)
        engine.requiresUserNamespace = configuration.requiresUserNamespace
        engine.volumeDrivers = configuration.volumeDrivers
        engine.defaultLimits = configuration.defaultLimits
        engine.conmon = configuration.conmon
        engine.apiSockets = configuration.apiSockets
        engine.deviceDirectories = configuration.deviceDirectories
        let resolver = ResolverClient(runDirectory: configuration.runDirectory, loop: loop)
        let networks = try networks(configuration, resolver, loop)
        let containers = try await ContainerEngine.open(engine, images: images, networking: networks, loop: loop)
        await networks.report(to: containers.events)
        await containers.removeTemporaryContainers()
        return NodeEngine(
            configuration: configuration, images: images,
            registries: Registries(configuration.registries, time: loop.time),
            keptImages: KeptImages(path: configuration.dataDirectory + "/service-images.json"),
            containers: containers, resolver: resolver, networks: networks)
    }

    private static func networks(
        _ configuration: Configuration, _ resolver: ResolverClient, _ loop: EventLoop
    ) throws -> LocalNetworks {
        let bridges = try BridgeNetworks(
            BridgeConfiguration(
                engineID: configuration.engineID, runDirectory: configuration.runDirectory,
                hostNamespace: configuration.hostNamespace, pools: configuration.addressPools,
                nameServers: configuration.nameServers, relayLaunch: configuration.relay))
        return try LocalNetworks(
            path: configuration.dataDirectory + "/networks.json", bridges: bridges, resolver: resolver,
            launch: configuration.resolver, loop: loop)
    }

    /// To be run once after a start, beside all else: brings images that an earlier version stored into the present form, and removes what
    /// a crash left of others.
    public func maintain() async { await images.maintain() }

    /// Removes an image by name or ID, unless a container uses it.
    ///
    /// - Parameters:
    ///   - collects: see `ImageStore.remove`.
    ///   - untagsIfStopped: whether an image that only stopped containers use loses its names.
    public func removeImage(_ name: String, force: Bool, collects: Bool = true, untagsIfStopped: Bool = false)
        async throws -> ImageStore.Removal
    {
        // No new container takes it from now on.
        let image = try await containers.claimImage(name)
        defer { containers.imageUses.leave(image.id.description) }
        let records = await containers.list()
        let keepsUsed = untagsIfStopped && !records.contains { $0.isAlive && $0.usedImages.contains(image.id) }
        let removal = try await images.remove(name, force: force, collects: collects, keepsUsed: keepsUsed) { image in
            records.filter { $0.usedImages.contains(image) }.map(\.id)
        }
        for _ in removal.untagged { tell("untag", image) }
        if removal.deleted.contains(image.id.description) { tell("delete", image) }
        return removal
    }
}
