import DockerAPI
import Engine
import Model
import Platform

/// The life of one task on its node: events in, actions out. Nothing here touches a container.
///
/// Level-triggered: after every event, the next step follows from the assignment, the container's state and the current activity.
/// The reported state never goes back, except where the node restarts a task without a manager. Only its own extensions change
/// its properties.
struct TaskStateMachine: Sendable, Equatable {
    private(set) var task: ClusterTask
    /// False once the managers no longer know the task.
    private(set) var isAssigned: Bool = true
    private(set) var supply: Supply
    /// Whether the host is shutting down, so that the task stops and does not start again.
    private(set) var endsWithHost: Bool = false

    /// What is reported to the managers.
    var status: TaskStatus
    var container: ContainerState = .notStarted
    var activity: Activity = .idle
    /// True from the beginning of the preparation until the release has succeeded.
    var holdsSandbox: Bool = false
    /// The last health report. It may arrive before the result of the start.
    var health: ContainerHealth.Status = .starting
    /// The output of the last health check, if that failed.
    var failedCheck: String?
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
        if container?.isAlive == true { self.container = .running(Run()) }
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
            if activity == .working(.prepare), status.state == .preparing {
                actions += become(.preparing, words, at: now)
            }
        case .prepared:
            finishWork()
            if status.state < .ready { actions += become(.ready, "prepared", at: now) }
        case .started(let pid, let isChecked, let exposedPorts):
            finishWork()
            note(exposedPorts)
            actions += started(pid: pid, hasHealthCheck: isChecked, at: now)
        case .primed(let failure): actions += note(postStartFailure: failure, at: now)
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
            if case .draining(let run) = container { container = .running(run) }
        case .failed(let reason):
            actions += workFailed(reason, at: now)
        case .exited(let exit): actions += exited(exit, at: now)
        case .done:
            if activity == .working(.release) { holdsSandbox = false }
            if activity == .working(.remove), !isAssigned { return [.forget] }
            finishWork()
        case .rested:
            if activity == .resting { activity = .idle }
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

    /// Whether the container's main process runs.
    var isRunning: Bool { container.liveRun != nil }

    /// Whether the container has failed its health checks.
    var isUnhealthy: Bool { container.run?.isUnhealthy == true }

    /// Whether its container runs or is being started.
    var mayHaveProcess: Bool { isRunning || activity == .working(.start) }

    /// Whether the task has ended, has been reported as unhealthy or not ready, or is being restarted.
    var hasStoppedServing: Bool {
        status.state.isTerminal || status.isUnhealthy == true || status.failedReadiness != nil
            || restarts.count > 0 && status.state < .running
    }
}
