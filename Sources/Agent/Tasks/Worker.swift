import Engine
import Glibc
import Images
public import Model
public import Platform

/// Brings the node's tasks to where the managers want them, by what they last said: it needs no manager to go on.
/// The managers replace a task that has ended. Only while none answers does the node restart it (`Worker+Alone.swift`).
public actor Worker {
    /// Tasks whose sandbox and container are being made at the same time.
    private static let preparationsAtOnce = 8
    /// Before what could not be removed, or applied, is tried again.
    static let rest = Duration.seconds(5)
    /// From the word that a task is unhealthy to its stop: the other nodes take it out of their tables meanwhile.
    private static let drainPause = Duration.milliseconds(500)

    nonisolated let loop: EventLoop
    nonisolated let nodeID: String
    nonisolated let containers: TaskContainers
    /// Brings images that are missing; nil if nobody can.
    nonisolated let images: (any NodeImages)?
    /// Called before the container of a task is removed.
    private let beforeRemoval: @Sendable (ClusterTask) async -> Void
    /// Images that tasks wait for, by task.
    private var fetches: [String: Task<Void, any Error>] = [:]
    let store: TaskStore
    let log = Logger("agent.worker")
    var machines: [String: TaskStateMachine] = [:]
    /// Containers that wait for their place on the cluster's networks, by task.
    var awaitedPlaces: [String: CheckedContinuation<ClusterTask, any Error>] = [:]
    /// Those that are on the cluster's networks, by ID.
    var joinedContainers: [String: OverlaySandbox] = [:]
    /// The handovers of leaders that are in progress, by task ID.
    var handovers: [String: Task<Void, Never>] = [:]
    let connections = Gate(width: 1)
    var files = HeldFiles()
    var identities = IdentitySchedule()
    /// Wakes the loop that requests identity tokens.
    var identityChanges = Signal()
    /// The last run of each task's report command, and its end in monotonic time.
    var reportRuns: [String: (run: ReportRun, end: Duration)] = [:]
    /// The IDs of the tasks whose entry in `reportRuns` has changed since it was sent.
    var unsentReports: Set<String> = []
    var reportChanges = Signal()
    var contact: ManagerContact
    var networkState = NetworkState()
    /// Revision of the network state that the node's kernel and names hold; nil if the last one could not be applied.
    var appliedNetworks: UInt64?
    /// True from the failure of a task until its withdrawal from the networks begins.
    var isWithdrawalPending = false
    private var unreported = UnreportedStatuses()
    /// Whether the last record could not be written: said once, for a full disk takes none.
    private var isRecordingFailing = false
    private let preparations = Gate(width: preparationsAtOnce)

    public nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }
    nonisolated var engine: any TaskEngine { containers.engine }
    nonisolated var networking: any TaskNetworking { containers.networking }

    /// Opens what was persisted and takes up where an earlier daemon left off.
    public static func open(
        nodeID: String, description: NodeDescription? = nil, path: String, engine: any TaskEngine,
        images: (any NodeImages)? = nil, networking: any TaskNetworking, loop: EventLoop,
        beforeRemoval: @escaping @Sendable (ClusterTask) async -> Void = { _ in }
    ) async throws -> Worker {
        let containers = TaskContainers(
            nodeID: nodeID, description: description, engine: engine, networking: networking, time: loop.time)
        let worker = try await Worker(containers, path: path, images: images, loop: loop, beforeRemoval: beforeRemoval)
        try await worker.restore()
        return worker
    }

    private init(
        _ containers: TaskContainers, path: String, images: (any NodeImages)?, loop: EventLoop,
        beforeRemoval: @escaping @Sendable (ClusterTask) async -> Void
    ) async throws {
        self.containers = containers
        nodeID = containers.nodeID
        self.images = images
        self.beforeRemoval = beforeRemoval
        self.loop = loop
        contact = ManagerContact(lostAt: loop.time.monotonic)
        store = try TaskStore.open(path)
    }

    /// A task's container is named after it, so that nothing needs to remember which it is.
    public static func containerID(_ taskID: String) -> String { Digest.hex(Digest.sha256(Array(taskID.utf8))) }

    /// The first 12 digits of that, by which other containers find it. Each change of a network asks for those of all its tasks.
    static func shortContainerID(_ taskID: String) -> String {
        Digest.hex(Digest.sha256(Array(taskID.utf8)).prefix(6))
    }

    private func restore() async throws {
        let known = try store.all()
        var containers: [String: ContainerRecord] = [:]
        for record in await engine.list() { containers[record.id] = record }
        for (task, status) in known {
            let container = containers[task.containerID]?.seen(by: task)
            machines[task.id] = TaskStateMachine(
                restoring: task, status: status, container: container, containerID: task.containerID,
                supply: files.supply(of: task))
        }
        // The kernel first: what runs must be reachable before anything else happens to it.
        if let state = try store.networkState() { await apply(state) }
        for (task, _) in known {
            guard machines[task.id]?.holdsSandbox == true, task.spec.attachment == nil else { continue }
            do {
                // The sandbox is there; what is not remembered of it is found again. After a reboot it is made anew.
                if task.mainTask == nil { _ = try await networking.attach(task) }
                if containers[task.containerID]?.isAlive == true { try await self.containers.openDiscovery(for: task) }
            } catch {
                log.error("a task's sandbox", ["task": task.id, "error": String(describing: error)])
            }
            if machines[task.id]?.isRunning == true { watch(task.id) }
        }
        await restoreAttachments(containers)
        let held = Set(machines.values.filter { $0.holdsSandbox }.map(\.task.id))
        do {
            try await networking.sweep(keeping: held, containers: Set(joinedContainers.keys))
        } catch {
            log.error("cannot remove unused sandboxes", ["error": String(describing: error)])
        }
        for (task, _) in known {
            let container = containers[task.containerID]?.seen(by: task)
            run(machines[task.id]?.resume(container: container, at: loop.time.wall) ?? [], of: task.id)
        }
        await removeStrays(among: containers.values)
    }

    // MARK: Assignments

    /// Secrets and configs of the tasks that are said next.
    public func take(_ files: [AssignedFile]) { self.files.take(files) }

    /// Everything the node should have: what is not in it goes.
    public func apply(_ set: AssignmentSet) async {
        // Managers that were restored from a backup count from there.
        if set.networkState.revision < networkState.revision { await networking.beginAnew() }
        await apply(set.networkState)
        files.keep(set.files ?? [])
        resupply()
        let assigned = Set(set.tasks.map(\.id) + (set.laterTasks ?? []))
        for task in set.tasks { assign(task) }
        for taskID in machines.keys.sorted() where !assigned.contains(taskID) { handle(.unassign, of: taskID) }
    }

    /// Applies the differences to the last set. Returns false, with nothing done, if they build on another network
    /// state than this node's: it then needs the whole set.
    @discardableResult
    public func apply(_ changes: AssignmentChanges) async -> Bool {
        if let changes = changes.networkChanges {
            guard let state = networkState.applying(changes) else { return false }
            await apply(state, after: changes)
        }
        files.drop(changes.removedFiles ?? [])
        resupply()
        for task in changes.updatedTasks { assign(task) }
        for taskID in changes.removedTasks { handle(.unassign, of: taskID) }
        return true
    }

    /// The node was removed from the cluster: nothing of it goes on.
    public func stopAll() {
        for taskID in machines.keys.sorted() { handle(.unassign, of: taskID) }
    }

    func resupply() {
        for (id, machine) in machines.sorted(by: { $0.key < $1.key }) {
            let supply = files.supply(of: machine.task)
            if supply != machine.supply { handle(.supplied(supply), of: id) }
        }
    }

    private func assign(_ task: ClusterTask) {
        if machines[task.id] == nil {
            // It ended before this node heard of it. One that was removed before is new here all the same: the managers keep
            // it, its networks and its ports until its end is reported.
            if task.status.state.isTerminal { return }
            machines[task.id] = TaskStateMachine(
                task, containerID: task.containerID, supply: files.supply(of: task))
            if task.spec.identityAudience != nil { identityChanges.wake() }
        }
        handle(.assign(task), of: task.id)
        persist(task.id)
    }

    // MARK: Reports

    /// The status of every task, for a manager that may know nothing.
    public func statuses() -> [TaskStatusUpdate] {
        machines.values.sorted { $0.task.id < $1.task.id }
            .map { TaskStatusUpdate(taskID: $0.task.id, status: $0.status) }
    }

    /// Wakes this one from now on when a status has changed.
    func report(to listener: Signal) { unreported.report(to: listener) }

    /// Statuses that changed since they were last taken, at most so many.
    func takeChangedStatuses(atMost limit: Int) -> [TaskStatusUpdate] { unreported.take(atMost: limit) }

    /// Gives back statuses that could not be sent; newer ones stand.
    func putBack(_ statuses: [TaskStatusUpdate]) { unreported.putBack(statuses) }

    /// Whether one of the statuses is that of a stack's task whose container is created and waits for its start.
    func mayHaveNewVolumes(_ statuses: [TaskStatusUpdate]) -> Bool {
        statuses.contains { update in
            guard update.status.state == .ready, let task = machines[update.taskID]?.task else { return false }
            return task.desiredState == .ready && task.passesAnonymousVolumes
        }
    }

    /// The cluster's networks that this node takes part in.
    public var networks: [OverlayNetwork] { networkState.networks }

    /// The tasks as they are here.
    public func tasks() -> [ClusterTask] {
        machines.values.map { machine in
            var task = machine.task
            task.status = machine.status
            return task
        }.sorted { $0.id < $1.id }
    }

    /// Whether a task is here that has not ended, as far as the managers know.
    var runsTasks: Bool {
        !unreported.isEmpty
            || machines.values.contains { !$0.status.state.isTerminal && $0.task.spec.attachment == nil }
    }

    // MARK: Doing

    func handle(_ event: TaskStateMachine.Event, of taskID: String) {
        let actions = machines[taskID]?.handle(event, now: loop.time.wall) ?? []
        run(actions, of: taskID)
        if !contact.isOpen, machines[taskID]?.status.state.isTerminal == true { contact.changes.wake() }
        // Nothing is downloaded for a task that is to go.
        if machines[taskID]?.isWanted != true { fetches[taskID]?.cancel() }
    }

    private func run(_ actions: [TaskStateMachine.Action], of taskID: String) {
        guard let machine = machines[taskID] else { return }
        let task = machine.task
        for action in actions {
            switch action {
            case .report:
                unreported.add(machine.status, of: taskID)
                persist(taskID)
                withdrawIfFailed(taskID)
                log.debug("task changed", ["task": taskID, "state": machine.status.state.rawValue])
            case .prepare: begin(taskID) { worker in try await worker.prepare(task) }
            case .start: begin(taskID) { worker in try await worker.start(task) }
            case .restart:
                begin(taskID) { worker in
                    if task.mainTask == nil { _ = try await worker.networking.attach(task) }
                    return try await worker.start(task)
                }
            case .prime: prime(task)
            // Ends when the task runs or has ended.
            case .awaitPorts: Task { await awaitPorts(of: taskID) }
            // Ends when the ports are open, the routes change or the task has ended.
            case .watchPorts: Task { await watchPorts(of: taskID) }
            // Ends with the answer, or at its time limit.
            case .ask: Task { _ = await ask(task, within: AnswerLimits.times.pauses.upperBound) }
            case .check: beginChecks(of: task)
            // Ends at the time limit of the handover.
            case .handOver: Task { await handOver(task) }
            case .drain: drain(taskID)
            case .stop:
                begin(taskID) { worker in
                    await worker.handOver(task)
                    await worker.membersStop(with: taskID)
                    await worker.noteFirstStart(of: taskID)
                    await worker.prepareStop(of: task)
                    return try await worker.containers.stop(task)
                }
            case .release: begin(taskID) { worker in try await worker.release(task) }
            case .remove:
                begin(taskID) { worker in
                    if task.spec.attachment != nil { return try await worker.release(task) }
                    await worker.beforeRemoval(task)
                    return try await worker.containers.remove(task)
                }
            case .rest: rest(taskID)
            case .forget: forget(taskID)
            }
        }
    }

    /// Runs one piece of work; its answer is the machine's next event.
    private func begin(
        _ taskID: String, _ work: @escaping @Sendable (isolated Worker) async throws -> TaskStateMachine.Event?
    ) {
        // Not awaited: the machine holds at most one of them a task, and its answer comes as an event.
        Task {
            do {
                if let event = try await work(self) { handle(event, of: taskID) }
            } catch {
                log.warning("task failed", ["task": taskID, "error": String(describing: error)])
                handle(.failed(String(describing: error)), of: taskID)
            }
        }
    }

    private func prepare(_ task: ClusterTask) async throws -> TaskStateMachine.Event {
        if task.spec.attachment != nil {
            return try prepareAttachment(task)
        }
        guard let spec = task.spec.containerSpec else {
            throw EngineError(.unsupported, "the task has no container")
        }
        // Before the others' turn is taken: it may last.
        for image in [spec.image] + task.spec.mountedImages { try await fetchImage(image, for: task) }
        await preparations.enter()
        defer { preparations.leave() }
        // Hundreds may have waited for their turn, and been given up meanwhile.
        guard machines[task.id]?.isWanted == true else { return .failed("the task is no longer needed") }
        await noteFormerPorts(of: task)
        let event = try await containers.make(task, as: spec, sharing: sharingContainers)
        try await checkOtherServers(of: task)
        try await checkFirstStart(of: task)
        return event
    }

    private func release(_ task: ClusterTask) async throws -> TaskStateMachine.Event {
        guard let attachment = task.spec.attachment else { return try await containers.release(task) }
        try await releaseAttachments(of: attachment.containerID)
        return .done
    }

    private func fetchImage(_ image: String, for task: ClusterTask) async throws {
        guard let images else { return }
        let (taskID, login) = (task.id, files.login(of: task.serviceID))
        // Ended by `handle` when the task is no longer wanted.
        let fetch = Task { [self] in
            try await images.provide(image, login: login) { [weak self] words in
                // Several threads tell it.
                Task { await self?.handle(.progress(words), of: taskID) }
            }
        }
        fetches[taskID] = fetch
        defer { fetches[taskID] = nil }
        try await fetch.value
    }

    private func start(_ task: ClusterTask) async throws -> TaskStateMachine.Event {
        try await awaitPredecessors(of: task)
        try await awaitOtherServers(of: task)
        try await checkFirstStart(of: task)
        let event = try await containers.start(task, files: files.files(of: task))
        // A newer token may have arrived during the start.
        await writeIdentityToken(of: task.id)
        await noteFirstStart(of: task.id)
        if task.spec.attachment == nil { watch(task.id) }
        return event
    }

    private func rest(_ taskID: String) {
        _ = loop.schedule(after: Self.rest) { [weak self] in
            self?.assumeIsolated { $0.handle(.rested, of: taskID) }
        }
    }

    private func forget(_ taskID: String) {
        machines[taskID] = nil
        unreported.forget(taskID)
        files.identityTokens[taskID] = nil
        forgetReport(of: taskID)
        record { try store.remove(taskID) }
    }

    private func drain(_ taskID: String) {
        _ = loop.schedule(after: Self.drainPause) { [weak self] in
            self?.assumeIsolated { $0.handle(.drained, of: taskID) }
        }
    }

    /// Hears of a running container's health, and of its end.
    private func watch(_ taskID: String) {
        // Ends with the container; holds nothing but the worker.
        Task {
            var known: ContainerHealth.Status?
            while let health = await engine.health(of: Self.containerID(taskID), besides: known) {
                known = health
                if health == .healthy { await noteFirstStart(of: taskID) }
                let record = health == .healthy ? nil : try? await engine.record(Self.containerID(taskID))
                handle(.health(health, failedCheck: record?.health?.lastFailure), of: taskID)
            }
        }
        // Ends with the container; holds nothing but the worker.
        Task {
            let exit = await containers.end(of: taskID)
            await noteFirstStart(of: taskID)
            handle(.exited(exit), of: taskID)
        }
        // Ends with the first start, or with the container.
        if machines[taskID]?.task.followsCompose == true { Task { await watchFirstStart(of: taskID) } }
    }

    private func persist(_ taskID: String) {
        guard let machine = machines[taskID] else { return }
        record { try store.save(machine) }
    }

    func record(_ write: () throws -> Void) {
        do {
            try write()
            isRecordingFailing = false
        } catch {
            if !isRecordingFailing {
                log.error("cannot record tasks and networks", ["error": String(describing: error)])
            }
            isRecordingFailing = true
        }
    }
}
