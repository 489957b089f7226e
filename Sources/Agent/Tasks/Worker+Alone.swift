import Engine
import Model
import Platform

/// Whether a node has a manager, as far as restarts depend on it.
struct ManagerContact {
    /// When the last session ended, or the daemon started.
    var lostAt: Duration
    /// True from the registration to the end of a connection. The statuses in a registration must stay true.
    var isOpen = false
    /// Whether this is the machine that last had a session, and no copy of its disk.
    var isKnownMachine = false
    /// True once the daemon or its host is stopping.
    var isEnding = false
    let changes = Signal()
}

/// A node without a manager restarts the tasks that end. `OwnRestarts` says which.
extension Worker {
    private enum AloneLimits {
        /// How long the node tries the managers first. An election and the search for the leader fit into it.
        static let patience: Duration = .seconds(10)
        /// Between two looks at a task that cannot be restarted yet.
        static let retry: Duration = .seconds(1)
        static let predecessorPoll: Duration = .milliseconds(50)
    }

    /// Ends the restarts for the time of a connection, and returns the statuses for its registration.
    func beginContact() -> [TaskStatusUpdate] {
        contact.isOpen = true
        return statuses()
    }

    /// Records the machine on which a manager has accepted the node.
    func noteRegistration(on marks: [String]) {
        contact.isKnownMachine = true
        record { try store.save(machineMarks: marks) }
    }

    /// Forgets the machine, so that a removed node restarts nothing, also after a reboot.
    func noteRefusal() {
        contact.isKnownMachine = false
        record { try store.save(machineMarks: []) }
    }

    /// - Parameter wasRegistered: false where the manager did not lead, or did not answer.
    func endContact(wasRegistered: Bool) {
        contact.isOpen = false
        if wasRegistered { contact.lostAt = loop.time.monotonic }
        contact.changes.wake()
    }

    func stopRestarting() { contact.isEnding = true }

    /// Whether the node has tried the managers for longer than an election takes.
    var isAlone: Bool { !contact.isOpen && loop.time.monotonic - contact.lostAt >= AloneLimits.patience }

    /// The names of the services whose tasks would start if the node had their secrets and configs, sorted.
    public var servicesWaitingForFiles: [String] {
        let waiting = machines.values.filter { $0.supply == .awaited && $0.restartDelay != nil }
        return Set(waiting.map(\.task.serviceName)).sorted()
    }

    /// Runs until it is cancelled.
    ///
    /// - Parameter volumes: says whose data can be nowhere else. Without it, no task is restarted.
    func restartTasksWhileAlone(on marks: [String], _ volumes: (any VolumeWork)?) async {
        guard let volumes else { return }
        if let known = try? store.machineMarks(), !Set(known).isDisjoint(with: marks) { contact.isKnownMachine = true }
        await ControlLoop(to: "restart tasks without a manager", on: loop.time, wokenBy: contact.changes).run {
            guard let rest = timeUntilAlone else { return nil }
            guard rest <= .zero else { return rest }
            var pauses: [Duration] = []
            for id in machines.keys.sorted() {
                if let pause = await restart(id, volumes) { pauses.append(pause) }
            }
            return pauses.min()
        }
    }

    /// Nil while the node restarts nothing, however long it waits.
    private var timeUntilAlone: Duration? {
        guard !contact.isOpen, !contact.isEnding, contact.isKnownMachine else { return nil }
        return contact.lostAt + AloneLimits.patience - loop.time.monotonic
    }

    /// Restarts a task if it is due. Returns when to look at it again.
    private func restart(_ taskID: String, _ volumes: any VolumeWork) async -> Duration? {
        guard let machine = machines[taskID], machine.supply == .complete, let delay = machine.restartDelay else {
            return nil
        }
        // An end that lies in the future is from before the clock was set back.
        let elapsed = loop.time.wall - machine.status.timestamp
        guard elapsed >= delay || elapsed < .zero else { return delay - elapsed }
        if let main = machine.task.mainTask, machines[main.id]?.isRunning != true { return AloneLimits.retry }
        guard let container = try? await engine.record(machine.task.containerID), container.startedAt != nil,
            await volumes.isOnlyHere(dataOf: container.specification), timeUntilAlone.map({ $0 <= .zero }) == true
        else { return nil }
        log.warning("restarting a task without a manager", ["task": machine.task.containerName])
        handle(.restart, of: taskID)
        return nil
    }

    /// Waits for the end of containers that have the task's slot or volumes, and that the managers take for ended: the node may have
    /// restarted one after they had heard of its end.
    func awaitPredecessors(of task: ClusterTask) async throws {
        func isInTheWay(_ other: TaskStateMachine) -> Bool {
            guard other.mayHaveProcess, other.task.id != task.id,
                other.task.status.state.isTerminal || !other.isAssigned
            else { return false }
            return other.task.serviceID == task.serviceID && other.task.slot == task.slot && task.spec.attachment == nil
                || other.task.boundVolumes?.contains { task.boundVolumes?.contains($0) == true } == true
        }
        while machines.values.contains(where: isInTheWay) {
            try await loop.time.pause(for: AloneLimits.predecessorPoll)
            // Two tasks that are no longer wanted would wait for each other.
            guard machines[task.id]?.isWanted == true else {
                throw EngineError(.conflict, "the task was stopped while it waited for its predecessor to exit")
            }
        }
    }
}
