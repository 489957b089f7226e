import Access
import DockerAPI
import Glibc
public import Images
public import Platform

/// The node's containers: makes, starts, watches, stops and removes them, and takes up again what an earlier daemon left
/// running.
public actor ContainerEngine {
    /// Where the engine keeps things, and by which programs it runs containers.
    public struct Configuration: Sendable {
        /// Keeps bundles and records; outlives a reboot.
        public var dataDirectory: String
        /// Keeps sockets, pid and exit files; gone after a reboot.
        public var runDirectory: String
        /// `runc`, `crun`, `runsc` or a path; nil takes the quickest that works.
        public var runtime: String?
        public var conmon = "conmon"
        /// The paths of the daemon's own sockets, which containers may mount.
        public var apiSockets: [String] = []
        /// The cgroup above all of the node's, from the hierarchy's root: carries the node's id.
        public var cgroupParent: String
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

    struct Entry {
        var record: ContainerRecord
        /// Watches the first process while it runs.
        var watch: ProcessWatch?
        var waiters: [UInt64: CheckedContinuation<ContainerExit?, Never>] = [:]
        /// Gives the runtime's and the kernel's part back once the container has ended.
        var settling: Task<Void, Never>?
        /// Set while the container is being removed: nothing else may begin with it.
        var isBeingRemoved = false
        /// Number of outside readers and writers of its files. They need its root after its end.
        var borrowers = 0
        /// Number of restarts by users that are under way.
        var userRestarts = 0
        /// Whether its end is none, as it is about to start again.
        var isBeingRestarted: Bool { userRestarts > 0 }
        /// Set while a start is under way, and who waits for the outcome.
        var isBeingStarted = false
        var startWaiters: [CheckedContinuation<Void, Never>] = []
        /// Checks its health while it runs.
        var checks: Task<Void, Never>?
        /// Callers that wait for another health, or for the end.
        var healthWaiters: [CheckedContinuation<Void, Never>] = []
        /// Starts it again, as its restart policy says.
        var restart: EventLoop.Timer?
        /// Set for a task that is stopped with its host: its work may not be done, whatever its exit code.
        var isCutShort = false
    }

    /// After a container's process has gone, conmon has this long to write down how.
    static let exitFileGrace: Duration = .seconds(3)
    /// So many times that, while it lives: less than a stop waits after SIGKILL.
    static let exitFileLooks = 4

    nonisolated let configuration: Configuration
    nonisolated let directories: ContainerDirectories
    /// From the hierarchy's root, with a slash before it.
    nonisolated let cgroupParent: String
    nonisolated let loop: EventLoop
    let images: ImageStore
    let networking: any StandaloneNetworking
    /// Events of containers, images, volumes and networks of this node.
    public nonisolated let events = EngineEvents()
    nonisolated let runtimes: OCIRuntimes
    nonisolated let cgroups: Cgroups
    /// The volumes of this node.
    public nonisolated let volumes: VolumeStore
    /// Nil if the machine has none.
    nonisolated let appArmor: AppArmor?
    let log = Logger("containers")
    let store: ContainerStore
    let conmon: Conmon
    private var exitFiles: ExitFileWatch?
    var entries: [String: Entry] = [:]
    /// Whether what an earlier daemon left is taken up: nothing is started before.
    var isReady = false
    /// Set once all containers are being stopped: those that their policies would start now wait for the next start.
    var isEnding = false
    var nextWaiter: UInt64 = 0
    /// Of the containers that run.
    var logRotations: [String: LogRotation] = [:]
    /// Send output to log servers, while there is some left.
    var logForwarders: [String: LogForwarding] = [:]
    let starts: Gate
    let settlements: Gate
    /// Held by container ID while a root file system is mounted or unmounted.
    nonisolated let roots = NameLocks()
    /// Held by container ID while a container joins or leaves a network.
    nonisolated let networkChanges = NameLocks()
    /// Held by the ID of an image while a new container takes it, or while it is removed.
    nonisolated let imageUses = NameLocks()
    /// Processes that are started beside first ones at the same time.
    let execStarts = Gate(width: 16)
    var execSessions: [String: ExecSession] = [:]
    /// Clients that wait for the streams of containers that do not run yet.
    var awaitedStreams: [String: [WeakPromise<MonitorConnection?>]] = [:]

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    /// Probes runtime and conmon, opens the records and takes up what still runs.
    public static func open(
        _ configuration: Configuration, images: ImageStore, networking: any StandaloneNetworking, loop: EventLoop
    ) async throws -> ContainerEngine {
        let directories = ContainerDirectories(
            data: configuration.dataDirectory, run: configuration.runDirectory)
        for directory in directories.all { try Files.createDirectories(directory, mode: 0o711) }
        let runtimes = try await OCIRuntimes.probe(
            configuration.runtime, root: directories.runtimeRoot, cgroups: .system, loop: loop)
        let engine = try await ContainerEngine(
            configuration, directories, runtimes, images: images, networking: networking, loop: loop)
        try await engine.takeUp()
        Metrics.shared.add { [weak engine] in await engine?.metrics() }
        return engine
    }

    private init(
        _ configuration: Configuration, _ directories: ContainerDirectories, _ runtimes: OCIRuntimes,
        images: ImageStore, networking: any StandaloneNetworking, loop: EventLoop
    ) async throws {
        self.configuration = configuration
        let parent = configuration.cgroupParent
        cgroupParent = parent.hasPrefix("/") ? parent : "/" + parent
        self.directories = directories
        self.runtimes = runtimes
        self.images = images
        self.networking = networking
        self.loop = loop
        starts = Gate(width: configuration.startsAtOnce)
        settlements = Gate(width: configuration.startsAtOnce)
        cgroups = .system
        conmon = try await Conmon(
            configuration.conmon, directories: directories, cgroups: cgroups, loop: loop)
        store = try ContainerStore.open(configuration.dataDirectory + "/containers.db")
        volumes = try VolumeStore(
            local: LocalVolumes(directory: configuration.dataDirectory + "/volumes"),
            plugins: VolumePlugins(directories: configuration.pluginDirectories, loop: loop))
        appArmor = await AppArmor.load(loop: loop)
    }

    private func takeUp() async throws {
        exitFiles = try ExitFileWatch(directory: directories.exits, loop: loop) { [weak self] id in
            self?.assumeIsolated { $0.exitFileAppeared(id) }
        }
        try await reconcile()
        await closeUnusedVolumes()
        isReady = true
        resumeLives()
        keepLogsShort()
        for id in entries.keys { forwardLog(id) }
    }

    /// The OCI runtimes of this node, with their path and version for people: first the one that makes containers unless they ask for
    /// another.
    public nonisolated var runtimeDescriptions: [(name: String, description: String)] {
        runtimes.all.map { ($0.name, "\($0.path) (\($0.version))") }
    }

    // MARK: Containers

    /// All containers, the youngest first.
    public func list() -> [ContainerRecord] {
        entries.values.map(\.record).sorted { left, right in
            left.createdAt == right.createdAt ? left.id < right.id : left.createdAt > right.createdAt
        }
    }

    /// The container of that id; throws where there is none.
    public func record(_ id: String) throws -> ContainerRecord {
        guard let entry = entries[id] else { throw Self.missing(id) }
        return entry.record
    }

    /// Finds a container by id, name or unique prefix of its id.
    public func find(_ name: String) throws -> ContainerRecord {
        if let entry = entries[name] { return entry.record }
        let plain = name.hasPrefix("/") ? String(name.dropFirst()) : name
        if let entry = entries.values.first(where: { $0.record.name == plain }) { return entry.record }
        let matches = plain.isEmpty ? [] : entries.keys.filter { $0.hasPrefix(plain) }
        guard matches.count <= 1 else {
            throw EngineError(.invalid, "the ID prefix \(plain) matches several containers")
        }
        guard let id = matches.first else { throw Self.missing(plain) }
        return try record(id)
    }

    static func missing(_ name: String) -> EngineError {
        EngineError(.notFound, "No such container: \(name.prefix(200))")
    }

    nonisolated func paths(_ id: String) -> ContainerPaths { ContainerPaths(id: id, directories: directories) }

    /// - Parameter options: may name another group above the container's.
    nonisolated func cgroupPath(_ id: String, _ options: HostOptions? = nil) -> String {
        "\(options?.groupAbove ?? cgroupParent)/\(id)"
    }
    nonisolated func monitorCgroupPath(_ id: String) -> String { "\(cgroupParent)/monitor-\(id)" }

    // MARK: Life of a container

    /// Makes a container: mounts its root and writes its bundle. Nothing runs yet.
    public func create(_ specification: ContainerSpecification) async throws -> ContainerRecord {
        try await create(specification, within: .unlimited)
    }

    /// The same for a caller of the API, who may be kept from reaching the node.
    func create(_ specification: ContainerSpecification, within limit: ReachLimit) async throws -> ContainerRecord {
        try await checkDevices(of: specification)
        let (record, image) = try await enroll(specification, within: limit)
        let (id, specification) = (record.id, record.specification)
        do {
            // Persisted before anything is made.
            try store.save(record)
            try await makeVolumes(id)
            let bundle = try await bundle(specification, image)
            // The network of others is known only when they start, and so is where plugins mount their volumes.
            let withFiles =
                specification.standalone == nil
                && !specification.mounts.contains { $0.type == "volume" && $0.volume?.path == nil }
            try await runOnThread(named: "bundle") {
                try Phase.mount.measure { try bundle.prepare(withFiles: withFiles) }
            }
            try await fillVolumes(id, isStarting: false)
        } catch {
            await undoCreation(id)
            throw error
        }
        tell("create", id)
        return record
    }

    /// Takes the ID, the name and the image of a new container.
    private func enroll(_ specification: ContainerSpecification, within limit: ReachLimit) async throws -> (
        ContainerRecord, Image
    ) {
        let id = specification.id
        guard id.utf8.count == 64, id.utf8.allSatisfy(\.isLowercaseHexDigit) else {
            throw EngineError(.invalid, "\"\(id.prefix(80))\" is not a container ID")
        }
        let image = try await claimImage(specification.image)
        defer { imageUses.leave(image.id.description) }
        guard entries[id] == nil else { throw EngineError(.conflict, "container \(id) already exists") }
        try refuseTaken(specification.name)
        var specification = try planMounts(of: settled(specification), image.configuration)
        // No suspension lies between finding the other containers and this check.
        try limit.check(reach(of: specification))
        if specification.standalone == nil {
            let exposed = (image.configuration.execution?.exposedPorts ?? [:]).keys
            specification.network.place?.exposedPorts = exposed.flatMap { (try? ContainerPort.list($0)) ?? [] }.sorted()
        }
        specification.labels.merge(image.configuration.execution?.labels ?? [:]) { own, _ in own }
        var record = ContainerRecord(
            specification: specification, image: image.id, state: .created,
            arguments: try RuntimeConfigurationBuilder.arguments(specification, image.configuration.execution),
            stopSignal: try RuntimeConfigurationBuilder.stopSignal(specification, image.configuration.execution),
            createdAt: WallClock.now())
        record.healthCheck = try healthCheck(of: specification, image.configuration.execution)
        entries[id] = Entry(record: record)
        return (record, image)
    }

    func bundle(
        _ specification: ContainerSpecification, _ image: Image, linkVariables: [String] = []
    ) async throws -> ContainerBundle {
        var surroundings = surroundings(of: specification)
        surroundings.linkVariables = linkVariables
        return try ContainerBundle(
            specification: specification, image: image.configuration,
            layers: try await images.mountableLayers(of: image),
            paths: paths(specification.id), cgroupPath: cgroupPath(specification.id, specification.options),
            surroundings: surroundings, runtime: runtimes.wanted(by: specification))
    }

    func update(_ id: String, _ change: (inout ContainerRecord) -> Void) throws {
        guard var entry = entries[id] else { throw Self.missing(id) }
        change(&entry.record)
        entries[id] = entry
        try store.save(entry.record)
    }
}
