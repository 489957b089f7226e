import HTTP
public import Model
public import Platform

/// The services that are registered at this node, and their health: Consul's agent. It keeps registrations on disk,
/// runs their checks, and keeps the catalog up to date.
public actor LocalServices {
    enum Limits {
        /// Before how checks stand is written to disk: many results make one write.
        static let notePause = Duration.milliseconds(500)
        /// Before a registration is written again that the disk did not take.
        static let savePause = Duration.seconds(10)
        /// How long a client waits until the catalog shows what it has registered.
        static let showing = Duration.seconds(3)
        /// Writes to the catalog that may fail in a row before it is worth a line in the log.
        static let quietFailures = 4
        /// Between two comparisons with the catalog while services are registered here, or the catalog lacks a failure.
        static let aliasPause = Duration.seconds(1)
        /// The same at other times.
        static let quietPause = Duration.seconds(15)
        /// Over which the first runs of checks spread after a restart.
        static let restartSpread = Duration.seconds(10)
    }

    nonisolated let loop: EventLoop
    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }
    nonisolated let catalog: CatalogKeeper
    nonisolated let settings: LocalServicesSettings
    nonisolated let log = Logger("services")
    private let nodeSource: @Sendable () async -> CatalogNode
    private let writer: any CatalogWriter
    private let runner: CheckRunner
    private let files: RegistrationFiles

    var registry = LocalRegistry()
    /// This node, as it was when somebody looked last.
    private(set) var node = CatalogNode(name: "", address: "")
    private var reconciliation = Reconciliation()
    /// There may be something to write to the catalog.
    private let news = Signal()
    /// To be woken when a container of this node starts, ends or changes its health.
    public nonisolated let localChanges = Signal()
    private var isRunning = false
    /// When something is due for a check.
    private var alarms: [CatalogName: EventLoop.Timer] = [:]
    private let runs = KeyedJobs<CatalogName>()
    /// Services whose registration is not on disk yet; those that are being written are in `saved`.
    private var unsaved: Set<CatalogName> = []
    private var saved: Set<CatalogName> = []
    private var saving: Task<Void, any Error>?
    /// Services whose checks stand otherwise than on disk.
    private var unnoted: Set<CatalogName> = []
    private var noting: Task<Void, Never>?

    /// Reads what was registered before, which blocks.
    ///
    /// - Parameters:
    ///   - directory: where registrations are kept; it is made where it is missing.
    ///   - node: this node as the catalog has it.
    ///   - writer: takes changes of this node's entries.
    ///   - runner: runs commands in containers.
    /// - Throws: `SystemError` where the directory cannot be read. Damaged files in it are set aside.
    public init(
        directory: String, node: @escaping @Sendable () async -> CatalogNode, catalog: CatalogKeeper,
        writer: any CatalogWriter, runner: any CheckCommandRunner, loop: EventLoop,
        settings: LocalServicesSettings = LocalServicesSettings()
    ) throws {
        self.loop = loop
        self.catalog = catalog
        self.settings = settings
        nodeSource = node
        self.writer = writer
        self.runner = CheckRunner(commands: runner, sandboxes: settings.sandboxes, loop: loop)
        files = try RegistrationFiles(directory)
        var registry = LocalRegistry()
        for kept in try files.load() {
            registry.restore(
                kept.registration, kept.results?.checks ?? [:], isSameBoot: kept.results?.boot == files.boot,
                at: loop.time.monotonic, wall: loop.time.wall,
                pause: Limits.restartSpread * Double.random(in: 0...1))
        }
        // All of it is on disk, and compared with the catalog at first.
        _ = registry.takeNews()
        self.registry = registry
    }

    /// Runs checks and keeps the catalog in step, until the task is cancelled. Once.
    public func run() async {
        isRunning = true
        for id in registry.checks.keys { arm(id) }
        async let aliases: Void = followAliases()
        await ControlLoop(to: "update the catalog", on: loop.time, wokenBy: news).run { await publish() }
        isRunning = false
        for timer in alarms.values { timer.cancel() }
        alarms = [:]
        runs.cancelAll()
        await aliases
        await flushResults()
    }

    var now: Duration { loop.time.monotonic }

    /// Looks which node this is.
    func lookAtNode() async {
        let former = node.id
        node = await nodeSource()
        // It has joined a cluster or left one, whose catalog lacks what is registered here.
        if node.id != former { news.wake() }
    }

    /// Sees to it that everybody learns of what has changed in the registry.
    func settle() {
        // An alias may follow another one; a ring of them ends here.
        for _ in 0..<8 {
            let changed = registry.takeNews()
            unsaved.formUnion(changed.registrations)
            unnoted.formUnion(changed.results)
            for id in changed.schedules { arm(id) }
            for entry in changed.entries { reconciliation.mark(entry) }
            for entry in changed.outputs { reconciliation.markOutput(entry, at: now) }
            if changed.entries.isEmpty { break }
            updateAliases()
        }
        if reconciliation.hasMarks {
            news.wake()
            localChanges.wake()
        }
        if !unsaved.isEmpty, saving == nil { beginSaving() }
        if !unnoted.isEmpty, noting == nil { note() }
    }

    // MARK: Checks

    private func arm(_ id: CatalogName) {
        alarms.removeValue(forKey: id)?.cancel()
        guard let check = registry.checks[id] else {
            runs.cancel(id)
            return
        }
        guard isRunning, let next = check.state.next(check.definition) else { return }
        alarms[id] = loop.schedule(after: next - now) { [weak self] in self?.assumeIsolated { $0.act(on: id) } }
    }

    private func act(on id: CatalogName) {
        switch registry.advance(id, to: now) {
        case .run?: start(id)
        case .removal?:
            let service = registry.checks[id]?.definition.serviceID ?? ""
            log.info("removing a service that was critical for too long", ["service": service, "check": id.text])
            registry.removeService(CatalogName(exactly: service))
        case nil: break
        }
        settle()
    }

    private func start(_ id: CatalogName) {
        guard let definition = registry.checks[id]?.definition else { return }
        runs.start(id, after: runs.cancel(id)) { await self.run(definition, of: id) }
    }

    private func run(_ definition: CheckDefinition, of id: CatalogName) async {
        let result = await runner.run(definition)
        if Task.isCancelled { return }
        registry.take(result, of: id, at: now)
        settle()
    }

    private func updateAliases() {
        guard !registry.aliases.isEmpty else { return }
        let catalog = catalog.current
        for id in registry.aliases {
            guard let check = registry.checks[id] else { continue }
            let result = CheckAlias.result(of: check.definition, registry, node: node.name, catalog)
            if result != check.state.result { registry.follow(result, of: id, at: now) }
        }
    }

    /// Looks periodically at this node's name, at exited tasks, at its failures that the catalog lacks, and at the targets of aliases.
    private func followAliases() async {
        var revision: UInt64?
        var unreported: Set<String> = []
        let rounds = ControlLoop(
            to: "follow aliases", on: loop.time, wokenBy: localChanges, rest: .fixed(Limits.aliasPause))
        await rounds.run {
            await lookAtNode()
            await removeRegistrationsOfExitedTasks()
            await correctCatalog(unreported: &unreported)
            let current = catalog.current.revision
            if !registry.aliases.isEmpty, revision != current {
                revision = current
                updateAliases()
                settle()
            }
            let isQuiet =
                registry.checks.isEmpty && registry.services.isEmpty && unreported.isEmpty && !catalog.isCorrected
            return isQuiet ? Limits.quietPause : Limits.aliasPause
        }
    }

    // MARK: The catalog

    /// - Returns: the time until it is next due.
    private func publish() async -> Duration {
        await lookAtNode()
        let steps = reconciliation.plan(
            registry, node: node, catalog.current, at: now, chance: .random(in: 0...1))
        if steps.contains(where: { $0.entry.check.flatMap { TaskScope(ofID: $0.text) } != nil }) {
            // A lock may depend on the result once the catalog has it. After a crash of the daemon, a result that is not on disk would
            // count as critical and end that lock.
            await flushResults()
        }
        if !steps.isEmpty {
            do {
                try await writer.write(steps.map(\.change))
                reconciliation.succeed(steps, at: now)
            } catch let error as HTTPError where error.status == .badRequest || error.status == .contentTooLarge {
                if let service = reconciliation.refuse(steps, at: now) {
                    log.warning(
                        "the catalog refuses a service of this node",
                        ["service": service.text, "error": "\(error)"])
                }
            } catch {
                if Task.isCancelled { return .zero }
                reconciliation.fail(steps, at: now, chance: .random(in: 0...1))
                // Elections and starts take a moment.
                if reconciliation.failures >= Limits.quietFailures {
                    log.warning(
                        "cannot update the services of this node in the catalog, trying again",
                        ["entries": steps.count, "service": steps[0].entry.service.text, "error": "\(error)"])
                }
            }
        }
        return reconciliation.next(at: now) - now
    }

    /// Returns once the catalog shows the entries, or after a moment: who registers something may ask for it at once.
    func show(_ entries: [CatalogEntry]) async {
        let end = now + Limits.showing
        while isRunning, now < end {
            let current = catalog.current
            let isShown = entries.allSatisfy { Reconciliation.shows($0, registry, node: node.name, current) }
            if isShown { return }
            let topic = CatalogTopic.node(node.name)
            do {
                try await catalog.change(of: topic, after: current.index(of: topic), within: end - now)
            } catch { return }
        }
    }

    // MARK: The disk

    /// Returns once the service's registration, or its removal, is durable.
    func save(_ service: CatalogName) async throws {
        while unsaved.contains(service) || saved.contains(service) {
            try await (saving ?? beginSaving()).value
        }
    }

    /// Writes all that is not on disk yet.
    @discardableResult
    private func beginSaving() -> Task<Void, any Error> {
        (saved, unsaved) = (unsaved, [])
        let work = saved.map { (id: $0, registration: registry.registration(of: $0)) }
        // Clients wait for it; it ends by itself.
        let task = Task { [self, files] in
            do {
                try await runOnThread(named: "services") {
                    for (id, registration) in work { try files.save(registration, of: id) }
                }
                (saving, saved) = (nil, [])
                if !unsaved.isEmpty { beginSaving() }
            } catch {
                unsaved.formUnion(saved)
                (saving, saved) = (nil, [])
                log.error("cannot save registered services", ["error": "\(error)"])
                loop.schedule(after: Limits.savePause) { [weak self] in self?.assumeIsolated { $0.settle() } }
                throw error
            }
        }
        saving = task
        return task
    }

    /// Writes how checks stand, after a pause that a cancellation ends.
    private func note() {
        // `run` waits for it in the end.
        noting = Task {
            while !unnoted.isEmpty {
                try? await loop.sleep(for: Limits.notePause)
                await writeResults()
            }
            noting = nil
        }
    }

    /// Writes the pending results of checks without the pause.
    private func flushResults() async {
        noting?.cancel()
        await noting?.value
    }

    private func writeResults() async {
        let (now, wall) = (now, loop.time.wall)
        let work = unnoted.filter { registry.registration(of: $0) != nil }
            .map { (id: $0, checks: registry.records(of: $0, at: now, wall: wall)) }
        unnoted = []
        do {
            try await runOnThread(named: "services") { [files] in
                for (id, checks) in work { try files.note(checks, of: id) }
            }
        } catch {
            log.warning("cannot save the results of health checks", ["error": "\(error)"])
        }
    }
}

/// How a node's `LocalServices` behave.
public struct LocalServicesSettings: Sendable {
    /// Whether checks may run commands, on the machine and in its containers. Whoever may register a check is root then.
    public var allowsScripts: Bool
    public var datacenter: String
    /// Where the node's DNS server answers, `IP:PORT`, for who asks; nil if there is none.
    public var dnsAddress: String?
    /// This node's cluster port. The catalog does not have those of workers, so it is shown for them.
    public var clusterPort: UInt16 = 2377
    /// The IDs of the cluster's managers, for who asks.
    public var servers: @Sendable () async -> Set<String>
    /// The leader that has this node registered; nil while there is none.
    public var leader: @Sendable () async -> ManagerEndpoint? = { nil }
    /// Whether the container of a task of this node runs, and is not unhealthy.
    public var isTaskHealthy: @Sendable (_ taskID: String) async -> Bool = { _ in true }
    /// The containers of this node's tasks; nil if it runs none.
    public var sandboxes: (any TaskSandboxes)?

    public init(
        allowsScripts: Bool = false, datacenter: String = "dc1", dnsAddress: String? = nil,
        servers: @escaping @Sendable () async -> Set<String> = { [] }
    ) {
        self.allowsScripts = allowsScripts
        self.datacenter = datacenter
        self.dnsAddress = dnsAddress
        self.servers = servers
    }
}
