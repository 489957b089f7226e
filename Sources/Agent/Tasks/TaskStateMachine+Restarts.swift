import DockerAPI
import Engine
import Model
import Platform

/// Continues a task after a restart of the daemon, and restarts its container while no manager is reachable.
extension TaskStateMachine {
    /// Continues a restored task from the engine's record of its container. Call it once.
    mutating func resume(container record: ContainerRecord?, at now: Timestamp) -> [Action] {
        if status.state.isTerminal { return step(at: now) }
        if var run = container.liveRun, let record {
            run.awaitsHealth = record.health != nil || awaitsPorts && status.isBeingChecked
            note(record.exposedPorts)
            if hasHooks, status.state < .running, !status.awaitsHealth {
                // Interrupted commands run again. A dump may still be loading, and a second run would add the same rows again.
                run.postStart =
                    task.data?.load == nil ? .running : .failed("clusterd was restarted during \(Label.backupLoad)")
            }
            container.run = run
            if run.postStart.failure != nil { return step(at: now) }
            let isKnown = run.awaitsHealth && status.state >= .running
            let begun = isKnown ? [] : reportStart(of: run, pid: record.process?.pid, at: now)
            health = record.health?.status ?? .starting
            failedCheck = record.health?.lastFailure
            return begun + followHealth(at: now) + (run.awaitsHealth && record.health == nil ? [.awaitPorts] : [])
                + (status.containerStatus?.closedPorts == nil ? [] : [.watchPorts]) + checks + step(at: now)
        }
        if let exit = record?.exit, status.state >= .starting { return ended(exit, at: now) + step(at: now) }
        guard record == nil, status.state >= .ready else { return step(at: now) }
        return become(.failed, "started", error: LostContainer.whileDown, reason: .lost, at: now)
            + step(at: now)
    }

    /// The pause after which the node may restart the ended task without a manager; nil if it may not.
    var restartDelay: Duration? {
        if case .working = activity { return nil }
        return isAssigned ? restarts.delay(of: task, after: status) : nil
    }

    /// Starts the container again. This is the only step by which the state goes back.
    mutating func restart(at now: Timestamp) -> [Action] {
        var restarts = restarts
        restarts.add(after: status, at: now)
        let supply = supply
        self = TaskStateMachine(task, containerID: containerID, supply: supply)
        self.restarts = restarts
        status = TaskStatus(timestamp: now, state: .ready)
        holdsSandbox = true
        activity = .working(.start)
        return become(.starting, "starting", at: now) + [.restart]
    }
}
