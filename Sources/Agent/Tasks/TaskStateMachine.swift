import DockerAPI
import Engine
import Model
import Platform

/// The life of one task on its node: events in, actions out. Nothing here touches a container.
///
/// Level-triggered: after every event the next step follows from what is wanted (the assignment), what is (the state and
/// the container) and what is under way, at most one thing at a time. The reported state never goes back, except
/// where the node restarts a task without a manager. Only its own extensions change its properties.
struct TaskStateMachine: Sendable, Equatable {
    /// Work that was begun and has not been answered.
    enum Work: String, Sendable, Equatable { case prepare, start, stop, release, remove }

    private(set) var task: ClusterTask
    var status: TaskStatus
    private(set) var isAssigned = true
    private(set) var supply: Supply
    var underWay: Work?
    /// The container's first process runs.
    var isRunning = false
    /// As it was last heard of, which may be before the start is answered.
    var health = ContainerHealth.Status.starting
    /// The output of the last health check, if that failed.
    var failedCheck: String?
    /// Its checks have failed, so that it has to go, whatever is wanted.
    var isUnhealthy = false
    /// Whether it runs, for the managers, only once its health check passes or the ports of its routes are open.
    var isChecked = false
    /// Whether its readiness check passes. It matters only until the task runs.
    var passesReadiness = false
    var readinessReports = ReportThrottle()
    /// Commands that follow the start are not done.
    var isPriming = false
    /// One of them has failed, so that the container has to go.
    var primingFailure: String?
    /// Whether the node stops it because the host shuts down.
    private(set) var endsWithHost = false
    /// Requests may still be on their way to it.
    var isDraining = false
    /// A sandbox may be held.
    var holdsSandbox = false
    /// Stopping or giving back has failed, and is not tried again yet.
    var isResting = false
    /// An end that was seen while a start was still to be answered.
    private var pendingExit: ContainerExit?
    var restarts = OwnRestarts()
    private var killReports = ReportThrottle()
    let containerID: String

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

    /// Whether the managers want it to run, or to be ready to.
    var isWanted: Bool { isAssigned && task.desiredState < .shutdown }

    /// Whether its container runs or is being started.
    var mayHaveProcess: Bool { isRunning || underWay == .start }

    /// Whether the task has ended, has been reported as unhealthy or not ready, or is being restarted.
    var hasStoppedServing: Bool {
        status.state.isTerminal || status.isUnhealthy == true || status.failedReadiness != nil
            || restarts.count > 0 && status.state < .running
    }
}
