import DockerAPI
public import Images
public import Platform

/// The node's containers: creates, starts, watches, stops and removes them, and adopts what a former daemon left running.
///
/// `ContainerLife` decides what follows each event, and `send` carries that out. Exec sessions, health checks, logs, volumes and
/// root file systems are types of their own that keep their own state.
public actor ContainerEngine {
    /// Where the engine keeps things, and by which programs it runs containers.
    public struct Configuration: Sendable {
        /// Keeps bundles and records; outlives a reboot.
        public var dataDirectory: String
        /// Keeps sockets, pid and exit files; gone after a reboot.
        public var runDirectory: String
        /// `runc`, `crun`, `runsc` or a path; nil takes the quickest that works.
        public var runtime: String?
        /// Whether containers get a user namespace unless they opt out.
        public var requiresUserNamespace = false
        /// The ulimits of new containers that do not set them, with lowercase names.
        public var defaultLimits: [ResourceLimit] = []
        public var conmon = "conmon"
        /// The paths of the daemon's own sockets, which containers may mount.
        public var apiSockets: [String] = []
        /// The cgroup above all of the node's, from the hierarchy's root: carries the node's id.
        public var cgroupParent: String
        /// The limits of that group; nil for none.
        public var reserve: SystemReserve?
        /// The daemon's own drivers, by name.
        public var volumeDrivers: [String: any VolumeDriver] = [:]
        /// Containers that are made at the same time.
        public var startsAtOnce = 4
        /// Where volume plugins are looked for.
        public var pluginDirectories = VolumePlugins.standardDirectories
        /// Where vendors describe devices by the Container Device Interface. Files of later ones count more.
        public var deviceDirectories = CDIInventory.standardDirectories

        public init(dataDirectory: String, runDirectory: String, cgroupParent: String) {
            self.dataDirectory = dataDirectory
            self.runDirectory = runDirectory
            self.cgroupParent = cgroupParent
        }
    }

    nonisolated let configuration: Configuration
    nonisolated let directories: ContainerDirectories
    nonisolated let loop: EventLoop
    nonisolated let log = Logger("containers")

    // The machine.
    nonisolated let runtimes: OCIRuntimes
    /// Nil if containers can run in user namespaces.
    nonisolated let userNamespaceProblem: String?
    nonisolated let conmon: Conmon
    nonisolated let cgroups = Cgroups.system
    /// Nil if the machine has none.
    nonisolated let appArmor: AppArmor?
    nonisolated let images: ImageStore
    nonisolated let networking: any StandaloneNetworking

    // The parts of the engine.
    /// Events of containers, images, volumes and networks of this node.
    public nonisolated let events: EngineEvents
    package nonisolated let containerVolumes: ContainerVolumes
    nonisolated let roots = RootMounts()
    nonisolated let exits: ExitWatcher
    nonisolated let execSessions: ExecSessions
    nonisolated let logForwarders: LogForwarders
    var isRotatingLogs = false
    let table: ContainerTable
    var healthChecks: HealthChecks
    var awaitedStreams = AwaitedStreams()
    var stage = ContainerLife.Stage.adopting
    var databaseHistory: DatabaseHistory
    nonisolated let directoryInspector: DirectoryInspector
    /// The starting containers whose database servers have been given their files.
    var admittedServers: Set<String> = []
    /// When each database server in its first start was first seen without its entrypoint script.
    var scriptEnds: [String: Timestamp] = [:]

    // Limits and locks for work that spans suspensions.
    nonisolated let starts: Gate
    nonisolated let releases: Gate
    nonisolated let execStarts = Gate(width: 16)
    /// Held while a starting database server is compared with the others, so that one of two gets the files.
    nonisolated let serverStarts = Gate(width: 1)
    nonisolated let historyWrites = Gate(width: 1)
    /// Held by container ID while a container joins or leaves a network.
    nonisolated let networkChanges = NameLocks()
    /// Held by the ID of an image while a new container takes it, or while it is removed.
    nonisolated let imageUses = NameLocks()

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }
    /// The volumes of this node.
    public nonisolated var volumes: VolumeStore { containerVolumes.store }
    package nonisolated let folders: FolderStore
    nonisolated var time: any TimeSource { loop.time }

    /// Probes the runtime and conmon, opens the records and adopts what still runs.
    public static func open(
        _ configuration: Configuration, images: ImageStore, networking: any StandaloneNetworking, loop: EventLoop
    ) async throws -> ContainerEngine {
        let engine = try await ContainerEngine(configuration, images: images, networking: networking, loop: loop)
        try await engine.adoptContainers()
        await engine.rememberEarlierServers()
        Metrics.shared.add { [weak engine] in await engine?.metrics() }
        return engine
    }

    private init(
        _ configuration: Configuration, images: ImageStore, networking: any StandaloneNetworking, loop: EventLoop
    ) async throws {
        self.configuration = configuration
        self.images = images
        self.networking = networking
        self.loop = loop
        directories = ContainerDirectories(data: configuration.dataDirectory, run: configuration.runDirectory)
        for directory in directories.all { try Files.createDirectories(directory, mode: 0o711) }
        runtimes = try await OCIRuntimes.probe(
            configuration.runtime, root: directories.runtimeRoot, cgroups: cgroups, loop: loop)
        userNamespaceProblem = try await runOnThread(named: "userns") { [directories] in
            Self.findUserNamespaceProblem(directories)
        }
        if configuration.requiresUserNamespace, let userNamespaceProblem {
            throw EngineError(.unsupported, "this node requires user namespaces, but has none: \(userNamespaceProblem)")
        }
        conmon = try await Conmon(configuration.conmon, directories: directories, cgroups: cgroups, loop: loop)
        appArmor = await AppArmor.load(loop: loop)
        events = EngineEvents(time: loop.time)
        let volumes = try VolumeStore(
            local: LocalVolumes(directory: configuration.dataDirectory + "/volumes"),
            plugins: VolumePlugins(directories: configuration.pluginDirectories, loop: loop),
            drivers: configuration.volumeDrivers, time: loop.time)
        containerVolumes = ContainerVolumes(volumes, directories: directories, events: events)
        folders = try FolderStore(file: configuration.dataDirectory + "/folders.json")
        databaseHistory = try DatabaseHistory(file: configuration.databaseHistoryFile)
        directoryInspector = DirectoryInspector(time: loop.time)
        exits = try ExitWatcher(directories, loop: loop)
        execSessions = ExecSessions(time: loop.time)
        logForwarders = LogForwarders(loop: loop)
        healthChecks = HealthChecks(time: loop.time)
        starts = Gate(width: configuration.startsAtOnce)
        releases = Gate(width: configuration.startsAtOnce)
        table = try ContainerTable(path: configuration.dataDirectory + "/containers.db")
    }

    // MARK: Records

    /// All containers, the youngest first.
    public func list() -> [ContainerRecord] {
        table.all.sorted { left, right in
            left.createdAt == right.createdAt ? left.id < right.id : left.createdAt > right.createdAt
        }
    }

    /// The container with that ID; throws if there is none.
    public func record(_ id: String) throws -> ContainerRecord {
        guard let record = table[id] else { throw Self.missing(id) }
        return record
    }

    /// Finds a container by ID, name, alias or unique prefix of its ID. See `ContainerTable.find` for `byAlias`.
    public func find(_ name: String, byAlias: Bool = true) throws -> ContainerRecord {
        try table.find(name, byAlias: byAlias)
    }

    /// Changes a container's settings. Its life cycle changes only by `send`.
    func update(_ id: String, _ change: (inout ContainerSpecification) -> Void) throws {
        var record = try record(id)
        change(&record.specification)
        table.replace(record)
    }

    static func missing(_ name: String) -> EngineError {
        EngineError(.notFound, "No such container: \(name.prefix(200))")
    }

    // MARK: Paths

    nonisolated func paths(_ id: String) -> ContainerPaths { ContainerPaths(id: id, directories: directories) }

    /// - Parameter options: may name another group above the container's.
    nonisolated func cgroupPath(_ id: String, _ options: HostOptions? = nil) -> String {
        "\(options?.groupAbove ?? cgroupParent)/\(id)"
    }

    nonisolated func monitorCgroupPath(_ id: String) -> String { "\(cgroupParent)/monitor-\(id)" }

    /// The control group above all containers, as an absolute path in the hierarchy.
    private nonisolated var cgroupParent: String {
        (configuration.cgroupParent.hasPrefix("/") ? "" : "/") + configuration.cgroupParent
    }
}
