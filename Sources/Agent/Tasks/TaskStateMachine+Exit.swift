import DockerAPI
import Engine
import Model
import Platform

/// What the exit of the container means for the task.
extension TaskStateMachine {
    /// Handles the report that the container has exited.
    mutating func exited(_ exit: ContainerExit, at now: Timestamp) -> [Action] {
        if activity == .working(.start) {
            container = .exitedDuringStart(exit)
            return []
        }
        // Neither a stop nor the pause before its next attempt has a purpose any more.
        if activity == .working(.stop) || activity == .resting && isRunning { activity = .idle }
        if let run = container.liveRun { container = .exited(run) }
        return ended(exit, at: now)
    }

    /// Sets the final status for an exit. Its meaning depends on the desired state.
    mutating func ended(_ exit: ContainerExit, at now: Timestamp) -> [Action] {
        let postStart = container.run?.postStart ?? .done
        // A job's task may finish its work within the grace period. It would be run again if it counted as shut down.
        let isWorkDone =
            task.jobIteration != nil && exit.code == 0 && exit.error == nil && !isUnhealthy && postStart == .done
        if !isWanted, !isWorkDone { return become(.shutdown, "shutdown", exit: exit, at: now) }
        if isUnhealthy {
            let code = exit.code == 0 ? "" : "non-zero exit (\(exit.code)): "
            let error = "task: \(code)unhealthy container" + (failedCheck.map { ": \($0)" } ?? "")
            return become(.failed, "started", error: error, exit: exit, at: now)
        }
        // Its work may not be done, whatever its exit code says. The reason keeps it from counting as a failure.
        if endsWithHost, postStart.failure == nil {
            return become(
                .failed, "stopped with its host", error: "task: \(LostContainer.byShutdown)", reason: .lost, exit: exit,
                at: now)
        }
        if postStart == .running && exit.code == 0 || postStart.failure != nil {
            let work = task.data?.load == nil ? "the commands of post_start were done" : "its dump was loaded"
            let error = postStart.failure ?? "ended before \(work)"
            return become(.failed, "started", error: "task: \(error)", exit: exit, at: now)
        }
        let isLost = exit.isLost == true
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
}
