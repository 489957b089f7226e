import DockerAPI
import Engine
import Model
import Platform

/// The life of one task on its node: events in, actions out. Nothing here touches a container.
///
/// Level-triggered: after every event the next step follows from what is wanted (the assignment), what is (the state and
/// the container) and what is under way, at most one thing at a time. The reported state never goes back, except
/// where the node restarts a task without a manager.
struct TaskStateMachine: Sendable, Equatable {
    /// Work that was begun and has not been answered.
    enum Work: String, Sendable, Equatable { case prepare, start, stop, release, remove }

    private(set) var task: ClusterTask
    private(set) var status: TaskStatus
    private(set) var isAssigned = true
    private(set) var supply: Supply
    private(set) var underWay: Work?
    /// The container's first process runs.
    private(set) var isRunning = false
    /// As it was last heard of, which may be before the start is answered.
    private var health = ContainerHealth.Status.starting
    /// The output of the last health check, if that failed.
    private var failedCheck: String?
    /// Its checks have failed, so that it has to go, whatever is wanted.
    private var isUnhealthy = false
    /// Whether it runs, for the managers, only once its health check passes or the ports of its routes are open.
    private var isChecked = false
    /// Whether its readiness check passes. It matters only until the task runs.
    private var passesReadiness = false
    private var readinessReports = ReportThrottle()
    /// Commands that follow the start are not done.
    private var isPriming = false
    /// One of them has failed, so that the container has to go.
    private var primingFailure: String?
    /// Whether the node stops it because the host shuts down.
    private(set) var endsWithHost = false
    /// Requests may still be on their way to it.
    private var isDraining = false
    /// A sandbox may be held.
    private(set) var holdsSandbox = false
    /// Stopping or giving back has failed, and is not tried again yet.
    private var isResting = false
    /// An end that was seen while a start was still to be answered.
    private var pendingExit: ContainerExit?
    private(set) var restarts = OwnRestarts()
    private var killReports = ReportThrottle()
    private let containerID: String

    /// A task as the managers assign it first.
    init(_ task: ClusterTask, containerID: String, supply: Supply = .complete) {
        self.task = task
        self.supply = supply
        self.containerID = containerID
        status = task.status
        if status.state < .assigned { status.state = .assigned }
    }

    /// A task that an earlier daemon had: what it last reported and what there is of its container.
    init(
        restoring task: ClusterTask, status: TaskStatus, container: ContainerRecord?, containerID: String,
        supply: Supply = .complete
    ) {
        self.task = task
        self.supply = supply
        self.containerID = containerID
        self.status = status
        holdsSandbox = !status.state.isTerminal && status.state >= .preparing
        isRunning = container?.isAlive == true
        restarts.hasRun = isRunning
        // A container has its record before its files, so one that has never started is created again. The engine has marked it as
        // exited if its files were too few to mount them.
        let isUnused = container?.state == .created || container?.state == .exited && container?.startedAt == nil
        if status.state == .preparing, container != nil, !isUnused || task.spec.attachment != nil {
            self.status.state = .ready
        }
    }

    /// What follows from how things are after a restart; call it once.
    mutating func resume(container: ContainerRecord?, at now: Timestamp) -> [Action] {
        if status.state.isTerminal { return step(at: now) }
        if isRunning, let container {
            isChecked = container.health != nil || awaitsPorts && status.isBeingChecked
            note(container.exposedPorts)
            // Those that were under way run again.
            isPriming = hasHooks && status.state < .running && !status.awaitsHealth
            if isPriming, task.data?.load != nil {
                // The first run may still be loading, and a second one would add the same rows again.
                primingFailure = "clusterd was restarted during \(BackupLabel.load)"
                return step(at: now)
            }
            let isKnown = isChecked && status.state >= .running
            let begun = isKnown ? [] : nowStarted(container.process?.pid, at: now)
            (health, failedCheck) = (container.health?.status ?? .starting, container.health?.lastFailure)
            return begun + followHealth(at: now) + (isChecked && container.health == nil ? [.awaitPorts] : [])
                + (status.containerStatus?.closedPorts == nil ? [] : [.watchPorts]) + checks + step(at: now)
        }
        if let exit = container?.exit, status.state >= .starting { return ended(exit, at: now) + step(at: now) }
        guard container == nil, status.state >= .ready else { return step(at: now) }
        return become(.failed, "started", error: LostContainer.whileDown, reason: .lost, at: now)
            + step(at: now)
    }

    mutating func handle(_ event: Event, now: Timestamp) -> [Action] {
        var actions: [Action] = []
        switch event {
        case .assign(let newer):
            guard newer.id == task.id else { return [] }
            // What is wanted never goes back.
            let wanted = max(task.desiredState, newer.desiredState)
            if status.state == .running, newer.routing?.ports != task.routing?.ports { actions.append(.watchPorts) }
            if status.state == .running, newer.routing?.askedAt != task.routing?.askedAt { actions.append(.ask) }
            if newer.leadership?.yields == true, task.leadership?.yields != true { actions.append(.handOver) }
            task = newer
            task.desiredState = wanted
            isAssigned = true
        case .unassign:
            isAssigned = false
        case .progress(let words):
            if underWay == .prepare, status.state == .preparing { actions += become(.preparing, words, at: now) }
        case .prepared:
            underWay = nil
            if status.state < .ready { actions += become(.ready, "prepared", at: now) }
        case .started(let pid, let isChecked, let exposedPorts):
            underWay = nil
            restarts.hasRun = true
            note(exposedPorts)
            if let exit = pendingExit {
                pendingExit = nil
                // The managers take `running` as the sign that the dump is loaded.
                if task.data?.load == nil { actions += become(.running, "started", pid: pid, at: now) }
                actions += ended(exit, at: now)
            } else {
                isRunning = true
                self.isChecked = isChecked || awaitsPorts
                isPriming = hasHooks
                actions += nowStarted(pid, at: now) + followHealth(at: now) + checks
                if !isChecked, awaitsPorts { actions.append(.awaitPorts) }
            }
        case .primed(let failure):
            guard isPriming else { break }
            if let failure { primingFailure = failure } else { isPriming = false }
            if failure == nil, isRunning { actions += nowStarted(nil, at: now) + followHealth(at: now) }
        case .health(let health, let failedCheck):
            self.health = health
            if !isUnhealthy { self.failedCheck = failedCheck }
            actions += followHealth(at: now)
        case .readiness(let failure): actions += note(readiness: failure, at: now)
        case .leaderCheck(let claim): actions += note(claim: claim)
        case .closedPorts(let ports):
            guard status.state == .running, ports != status.containerStatus?.closedPorts ?? [] else { break }
            status.containerStatus?.closedPorts = ports.isEmpty ? nil : ports
            actions.append(.report)
        case .formerPorts(let ports): note(formerPorts: ports)
        case .awaitsTask(let id): actions += note(awaitedTask: id)
        case .firstStart(let start): actions += note(start)
        case .answered(let code):
            guard code != status.containerStatus?.answer else { break }
            status.containerStatus?.answer = code
            actions.append(.report)
        case .passed(let isFirst):
            status.containerStatus?.awaitsSecondAnswer = isFirst ? true : nil
            if !isFirst { actions.append(.report) }
        case .memoryKills(let kills):
            guard isRunning, kills.count > status.memoryKills ?? 0, killReports.admit(at: now) else { break }
            status.note(kills)
            actions.append(.report)
        case .drained:
            isDraining = false
        case .failed(let reason):
            actions += workFailed(reason, at: now)
        case .exited(let exit):
            if underWay == .start {
                pendingExit = exit
            } else {
                if underWay == .stop { underWay = nil }
                // What could not be stopped has ended.
                if isRunning { isResting = false }
                isRunning = false
                actions += ended(exit, at: now)
            }
        case .done:
            if underWay == .release { holdsSandbox = false }
            if underWay == .remove, !isAssigned { return [.forget] }
            underWay = nil
        case .rested:
            isResting = false
        case .supplied(let supply):
            self.supply = supply
        case .restart:
            if restartDelay != nil, supply == .complete { return restart(at: now) }
        case .hostShutdown:
            guard !endsWithHost else { break }
            endsWithHost = true
            if isRunning, isWanted, !isUnhealthy { actions += leaveLoadBalancing(at: now) }
        }
        return actions + step(at: now)
    }

    /// The pause after which the node may restart the ended task without a manager; nil if it may not.
    var restartDelay: Duration? { isAssigned && underWay == nil ? restarts.delay(of: task, after: status) : nil }

    /// Starts the container again. This is the only step by which the state goes back.
    private mutating func restart(at now: Timestamp) -> [Action] {
        var restarts = restarts
        restarts.add(after: status, at: now)
        let supply = supply
        self = TaskStateMachine(task, containerID: containerID, supply: supply)
        self.restarts = restarts
        status = TaskStatus(timestamp: now, state: .ready)
        holdsSandbox = true
        underWay = .start
        return become(.starting, "starting", at: now) + [.restart]
    }

    /// A route may leave its port to the image. It cannot if there are many, so that the first few are enough for its message.
    private mutating func note(_ exposedPorts: [UInt16]) {
        status.containerStatus?.exposedPorts = exposedPorts.isEmpty ? nil : Array(exposedPorts.prefix(8))
    }

    /// They are part of the status, so that they outlast a restart of the daemon.
    private mutating func note(formerPorts ports: [UInt16]) {
        guard status.state == .preparing, !ports.isEmpty else { return }
        status.containerStatus = TaskStatus.ContainerStatus(containerID: containerID)
        status.containerStatus?.closedPorts = ports
    }

    private mutating func note(awaitedTask id: String) -> [Action] {
        guard status.containerStatus?.awaitedTask != id else { return [] }
        status.containerStatus = status.containerStatus ?? TaskStatus.ContainerStatus(containerID: containerID)
        status.containerStatus?.awaitedTask = id
        return [.report]
    }

    /// The start, the rejection or the exit that follows reports it, unless the container goes on running.
    private mutating func note(_ start: FirstStart?) -> [Action] {
        guard !status.state.isTerminal else { return [] }
        status.containerStatus = status.containerStatus ?? TaskStatus.ContainerStatus(containerID: containerID)
        status.containerStatus?.firstStart = start
        return isRunning && start?.state != .failed ? [.report] : []
    }

    private var awaitsPorts: Bool { task.awaitsPorts || !status.formerPorts.isEmpty }

    private mutating func awaitHealth(pid: Int32? = nil, at now: Timestamp) -> [Action] {
        become(.starting, "waiting for the container to be healthy", awaitsHealth: true, pid: pid, at: now)
    }

    /// A task with a readiness check is `starting` until it has passed that once, so that all waits for a start include it.
    private mutating func runIfReady(pid: Int32? = nil, at now: Timestamp) -> [Action] {
        guard task.spec.checks?.readiness == nil || passesReadiness || status.state >= .running else {
            return become(.starting, "waiting for the container to be ready", awaitsHealth: true, pid: pid, at: now)
        }
        return become(.running, restarts.message, pid: pid, at: now)
    }

    private var checks: [Action] { task.spec.checks == nil ? [] : [.check] }

    private mutating func note(readiness failure: String?, at now: Timestamp) -> [Action] {
        guard isRunning, isWanted, !isUnhealthy, !endsWithHost else { return [] }
        passesReadiness = failure == nil
        var actions: [Action] = []
        // The output of a command may differ at each attempt.
        if failure != status.failedReadiness,
            failure == nil || status.failedReadiness == nil || readinessReports.admit(at: now)
        {
            status.failedReadiness = failure
            actions = [.report]
        }
        guard status.state == .starting, !isPriming, !isChecked || health == .healthy else { return actions }
        let started = runIfReady(at: now)
        return started.isEmpty ? actions : started
    }

    private mutating func note(claim: Int?) -> [Action] {
        guard isRunning, claim != status.leaderClaim else { return [] }
        status.leaderClaim = claim
        return [.report]
    }

    /// Whether it leads, and is well enough to run its handover command.
    var mayHandOver: Bool { isRunning && !isUnhealthy && status.leaderClaim != nil }

    /// Whether commands follow the start of the container.
    private var hasHooks: Bool { task.spec.containerSpec?.postStart?.isEmpty == false || task.data?.load != nil }

    /// The first process runs; the managers hear it once nothing more is awaited.
    private mutating func nowStarted(_ pid: Int32?, at now: Timestamp) -> [Action] {
        if isPriming {
            let message = task.data?.load == nil ? "running the commands of post_start" : "loading its dump"
            return become(.starting, message, pid: pid, at: now) + [.prime]
        }
        return isChecked ? awaitHealth(pid: pid, at: now) : runIfReady(pid: pid, at: now)
    }

    /// Reports an unhealthy container. If it served requests, it gets no more of them before it is stopped.
    private mutating func followHealth(at now: Timestamp) -> [Action] {
        guard isRunning, !isUnhealthy, !endsWithHost else { return [] }
        switch health {
        case .starting: return status.awaitsHealth && isChecked ? awaitHealth(at: now) : []
        case .healthy: return isPriming ? [] : runIfReady(at: now)
        case .unhealthy:
            isUnhealthy = true
            return leaveLoadBalancing(at: now)
        }
    }

    /// Reports that a running task takes no more requests. `isUnhealthy` says that to managers of all versions.
    private mutating func leaveLoadBalancing(at now: Timestamp) -> [Action] {
        guard status.state == .running else { return [] }
        isDraining = true
        status.isUnhealthy = true
        if isUnhealthy { status.failedCheck = failedCheck }
        status.timestamp = now
        return [.report, .drain]
    }

    private mutating func workFailed(_ reason: String, at now: Timestamp) -> [Action] {
        let work = underWay
        underWay = nil
        switch work {
        case .prepare:
            // It was given up.
            guard isWanted else { return [] }
            return become(.rejected, "preparing", error: reason, at: now)
        case .start: return become(.failed, "starting", error: reason, at: now)
        case .stop:
            isResting = true
            return become(status.state, status.message ?? "", error: reason, at: now) + [.rest]
        case .release, .remove:
            isResting = true
            return [.rest]
        case nil: return []
        }
    }

    /// Whether the managers want it to run, or to be ready to.
    var isWanted: Bool { isAssigned && task.desiredState < .shutdown }

    /// Whether its container runs or is being started.
    var mayHaveProcess: Bool { isRunning || underWay == .start }

    /// Whether the task has ended, has been reported as unhealthy or not ready, or is being restarted.
    var hasStoppedServing: Bool {
        status.state.isTerminal || status.isUnhealthy == true || status.failedReadiness != nil
            || restarts.count > 0 && status.state < .running
    }

    /// The next step, if nothing is under way.
    private mutating func step(at now: Timestamp) -> [Action] {
        guard underWay == nil, !isResting else { return [] }
        if isRunning {
            let isDue = (isUnhealthy || endsWithHost) && !isDraining
            return isWanted && primingFailure == nil && !isDue ? [] : begin(.stop)
        }
        if !isAssigned { return begin(.remove) }
        // Its members stay in the sandbox until the managers answer, and a restart has to find them there.
        let keepsSandbox = isWanted && task.neededMembers != nil
        if status.state.isTerminal { return holdsSandbox && !keepsSandbox ? begin(.release) : [] }
        if task.desiredState >= .shutdown { return become(.shutdown, "shutdown", at: now) + step(at: now) }
        if endsWithHost { return [] }
        switch status.state {
        case .new, .pending, .assigned:
            return become(.accepted, "accepted", at: now) + step(at: now)
        case .accepted:
            return become(.preparing, "preparing", at: now) + step(at: now)
        case .preparing:
            if let withheld = withheld(.rejected, at: now) { return withheld }
            holdsSandbox = true
            return begin(.prepare)
        case .ready:
            guard task.desiredState >= .running else { return [] }
            return become(.starting, "starting", at: now) + step(at: now)
        case .starting where task.data?.load != nil && !holdsSandbox:
            // The node has lost its record of the task in a power cut.
            return become(.failed, "started", error: LostContainer.whileDown, reason: .lost, at: now) + step(at: now)
        case .starting:
            return withheld(.failed, at: now) ?? begin(.start)
        case .running:
            // The managers know it from before this node lost its records, or from an older backup of theirs.
            return become(.failed, "started", error: "the node does not have the container any more", at: now)
                + step(at: now)
        default:
            return []
        }
    }

    /// Keeps the task waiting while its secrets or configs are missing; nil if all are here.
    private mutating func withheld(_ end: TaskState, at now: Timestamp) -> [Action]? {
        switch supply {
        case .complete: return nil
        case .awaited:
            let files =
                task.spec.identityAudience == nil ? "secrets and configs" : "identity token, secrets and configs"
            return become(status.state, "waiting for a manager to send its \(files)", at: now)
        case .missing(let what):
            return become(end, status.message ?? "", error: what, at: now) + step(at: now)
        }
    }

    private mutating func begin(_ work: Work) -> [Action] {
        underWay = work
        switch work {
        case .prepare: return [.prepare]
        case .start: return [.start]
        case .stop: return [.stop]
        case .release: return [.release]
        case .remove: return [.remove]
        }
    }

    /// Handles the end of the container. Its meaning depends on what was wanted.
    private mutating func ended(_ exit: ContainerExit, at now: Timestamp) -> [Action] {
        // A job's task may finish its work within the grace period. It would be run again if it counted as shut down.
        let isWorkDone = task.jobIteration != nil && exit.code == 0 && exit.error == nil && !isUnhealthy && !isPriming
        if !isWanted, !isWorkDone { return become(.shutdown, "shutdown", exit: exit, at: now) }
        if isUnhealthy {
            let code = exit.code == 0 ? "" : "non-zero exit (\(exit.code)): "
            let error = "task: \(code)unhealthy container" + (failedCheck.map { ": \($0)" } ?? "")
            return become(.failed, "started", error: error, exit: exit, at: now)
        }
        // Its work may not be done, whatever its exit code says. The reason keeps it from counting as a failure.
        if endsWithHost, primingFailure == nil {
            return become(
                .failed, "stopped with its host", error: "task: \(LostContainer.byShutdown)", reason: .lost, exit: exit,
                at: now)
        }
        if isPriming, exit.code == 0 || primingFailure != nil {
            let work = task.data?.load == nil ? "the commands of post_start were done" : "its dump was loaded"
            let error = primingFailure ?? "ended before \(work)"
            return become(.failed, "started", error: "task: \(error)", exit: exit, at: now)
        }
        let isLost = exit.isLost ?? exit.error.map(ReleasedSentences.isLostContainer) ?? false
        if exit.code == 0 {
            guard let error = exit.error else {
                return become(
                    .complete, "finished", reason: exit.isByUser == true ? .stopped : nil, exit: exit, at: now)
            }
            return become(
                .failed, "started", error: "task: \(error)", reason: isLost ? .lost : nil, exit: exit, at: now)
        }
        let reason: TaskReason = isLost ? .lost : exit.error == nil && exit.wasOutOfMemory ? .outOfMemory : .exited
        let detail = exit.error.map { ": \($0)" } ?? (exit.wasOutOfMemory ? ": out of memory" : "")
        return become(
            .failed, "started", error: "task: non-zero exit (\(exit.code))\(detail)", reason: reason, exit: exit,
            at: now)
    }

    private mutating func become(
        _ state: TaskState, _ message: String, error: String? = nil, reason: TaskReason? = nil,
        awaitsHealth: Bool = false, pid: Int32? = nil, exit: ContainerExit? = nil,
        at now: Timestamp
    ) -> [Action] {
        guard state >= status.state, !(status.state.isTerminal && state != status.state) else { return [] }
        var container = status.containerStatus
        if state >= .ready || container != nil {
            container = container ?? TaskStatus.ContainerStatus(containerID: containerID)
            if let pid { container?.pid = Int(pid) }
            if let exit { container?.exitCode = Int(exit.code) }
            if state.isTerminal { container?.pid = nil }
            if status.state < .running, state == .running { container?.closedPorts = nil }
        }
        var changed = TaskStatus(
            timestamp: now, state: state, message: message, error: error, containerStatus: container)
        changed.reason = reason
        changed.memoryKills = status.memoryKills
        changed.wasNodeOutOfMemory = status.wasNodeOutOfMemory
        if let kills = exit?.memoryKills { changed.note(kills) }
        changed.awaitsHealth = awaitsHealth
        if !state.isTerminal {
            changed.failedReadiness = status.failedReadiness
            changed.leaderClaim = status.leaderClaim
        }
        if state == .starting || state == .failed && isUnhealthy { changed.failedCheck = failedCheck }
        if changed.state == status.state, changed.error == status.error, changed.message == status.message,
            changed.containerStatus == status.containerStatus, changed.failedCheck == status.failedCheck
        {
            return []
        }
        status = changed
        return [.report]
    }
}

extension TaskStatus {
    fileprivate mutating func note(_ kills: MemoryKills) {
        memoryKills = kills.count
        wasNodeOutOfMemory = kills.hasReachedLimit ? nil : true
    }
}
