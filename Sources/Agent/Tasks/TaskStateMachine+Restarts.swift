import DockerAPI
import Engine
import Model
import Platform

/// Continues a task after a restart of the daemon, and restarts its container while no manager is reachable.
extension TaskStateMachine {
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

    /// The pause after which the node may restart the ended task without a manager; nil if it may not.
    var restartDelay: Duration? { isAssigned && underWay == nil ? restarts.delay(of: task, after: status) : nil }

    /// Starts the container again. This is the only step by which the state goes back.
    mutating func restart(at now: Timestamp) -> [Action] {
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
}
