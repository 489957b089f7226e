import DockerAPI
import Platform

extension ContainerLife {
    /// Applies an event, and returns what the engine must do, in order.
    mutating func handle(_ event: Event, _ context: Context) -> [Action] {
        switch (event, phase) {
        case (.startRequested, _) where refusalToStart == nil && !isReleasing:
            restarts = Restarts()
            phase = .starting(.requested(after: end))
        case (.restartIsDue(let due), .restarting(let end, let planned))
        where due == planned && end.isReleased && context.stage == .serving:
            phase = .starting(.byPolicy(after: end, due: due))
            return [.launch]
        case (.started(let run), .starting):
            phase = .running(run)
            pendingRestart = nil
            // Announced before it is watched: a container that runs for a moment is found ended at once.
            return [.announce("start"), .beginHealthChecks, .watch(run)]
        case (.startFailed(let reason), .starting(let start)): return fail(start, reason, context)
        case (.startWasInterrupted, .starting(let start)): return takeBack(start, startError: nil)
        case (.adopted, .running(let run)): return [.beginHealthChecks, .watch(run)]
        case (.adopted, .paused(let run)): return [.watch(run)]
        case (.paused, .running(let run)):
            phase = .paused(run)
            return [.endHealthChecks, .announce("pause")]
        case (.resumed, .paused(let run)):
            phase = .running(run)
            return (run.stopper == nil ? [.beginHealthChecks] : []) + [.announce("unpause")]
        case (.stopRequested(let stopper), _): return stop(by: stopper)
        case (.killed, _): keepStopped()
        case (.outOfMemory, _) where run != nil && !isOutOfMemory:
            isOutOfMemory = true
            return [.announce("oom")]
        case (.ended(let exit), _): return finish(exit, appliesPolicy: context.stage != .shuttingDown, context)
        case (.endedByReboot(let exit), _): return finish(exit, appliesPolicy: false, context)
        case (.leftoversFound, _) where end != nil:
            setReleased(false)
            return [.release]
        case (.released, _):
            setReleased(true)
            return next(context)
        case (.userRestartBegan(let restart), _):
            userRestarts += 1
            isRestartCancelled = false
            // The managers replace a task whose container has stopped.
            if context.options != nil { pendingRestart = restart }
        case (.userRestartEnded, _):
            userRestarts -= 1
            if userRestarts == 0 { pendingRestart = nil }
            if isRestartCancelled { return next(context) }
        case (.removalBegan, _):
            pendingRestart = nil
            isBeingRemoved = true
            suspendPolicy()
        case (.removalFailed, _): isBeingRemoved = false
        case (.engineOpened, _): return resume(context)
        default: break
        }
        return []
    }

    // MARK: Starts that fail

    /// A start by the policy that fails counts as a run that ended at once: an address or a mount that it lacks may come later.
    private mutating func fail(_ start: Start, _ reason: String, _ context: Context) -> [Action] {
        guard case .byPolicy(let former, _) = start else {
            let removes = context.options?.removesItself == true && !isBeingRemoved
            return takeBack(start, startError: reason) + (removes ? [.remove] : [])
        }
        let exit = ContainerExit(code: 128, wasOutOfMemory: false, at: context.now, error: reason)
        rest(after: End(startedAt: former.startedAt, exit: exit, startError: reason), ran: .zero, context.options)
        return [.release]
    }

    /// Returns to the phase before the start.
    private mutating func takeBack(_ start: Start, startError: String?) -> [Action] {
        guard var end = start.former else {
            phase = .created(startError: startError)
            return []
        }
        (end.startError, end.isReleased) = (startError, false)
        phase = restartsAt.map { .restarting(end, at: $0) } ?? .exited(end)
        return [.release]
    }

    // MARK: Stop and end

    private mutating func stop(by stopper: Stopper) -> [Action] {
        if stopper == .client { keepStopped() }
        if stopper == .restart { suspendPolicy() }
        guard var run else { return [] }
        if run.stopper != .shutdown { run.stopper = stopper }
        if case .paused = phase { phase = .paused(run) } else { phase = .running(run) }
        return [.endHealthChecks]
    }

    /// Prevents a start by the policy, and by a user's earlier restart.
    private mutating func keepStopped() {
        pendingRestart = nil
        isRestartCancelled = userRestarts > 0
        suspendPolicy()
    }

    /// A container that has exited by itself stays as it is: `unless-stopped` starts it with the next daemon.
    private mutating func suspendPolicy() {
        switch phase {
        case .created, .exited: return
        case .restarting(let end, _): phase = .exited(end)
        case .starting, .running, .paused: break
        }
        restarts.isSuspended = true
    }

    private mutating func finish(_ reported: ContainerExit, appliesPolicy: Bool, _ context: Context) -> [Action] {
        guard end == nil else { return [] }
        if isStarting { pendingRestart = nil }
        var exit = reported
        // The work of a task that is stopped with its host may not be done, whatever its exit code says.
        if run?.stopper == .shutdown, context.options == nil, exit.error == nil {
            exit.error = LostContainer.byShutdown
            exit.isLost = true
        }
        // The process can end before the runtime reports its start, or before the former daemon heard of it.
        let startedAt = isStarting ? exit.at : run.map { min($0.startedAt, exit.at) }
        let ran = startedAt.map { exit.at - $0 } ?? .zero
        var actions: [Action] = isStarting ? [.announce("start")] : []
        if exit.wasOutOfMemory, !isOutOfMemory { actions.append(.announce("oom")) }
        isOutOfMemory = false
        actions.append(.announce("die", ["exitCode": "\(exit.code)", "execDuration": "\(ran.components.seconds)"]))
        rest(after: End(startedAt: startedAt, exit: exit), ran: ran, appliesPolicy ? context.options : nil)
        return actions + [.endHealthChecks, .release]
    }

    private mutating func setReleased(_ isReleased: Bool) {
        guard var end else { return }
        end.isReleased = isReleased
        phase = restartsAt.map { .restarting(end, at: $0) } ?? .exited(end)
    }

    // MARK: Restart policy

    /// Enters `exited`, or `restarting` if the policy in the options says so.
    private mutating func rest(after end: End, ran: Duration, _ options: StandaloneOptions?) {
        guard let delay = decision(options)?.delay(afterExit: end.exit.code, ran: ran) else {
            phase = .exited(end)
            return
        }
        restarts.count += 1
        restarts.delay = delay
        phase = .restarting(end, at: end.exit.at + delay)
    }

    /// Starts what runs whenever its node does, and goes on with what the former daemon had planned.
    private mutating func resume(_ context: Context) -> [Action] {
        if let pendingRestart { return [.repeatRestart(pendingRestart)] }
        if case .exited(let end) = phase, end.startedAt != nil, decision(context.options)?.startsWithDaemon == true {
            phase = .restarting(end, at: context.now)
        }
        return next(context)
    }

    /// What a container without a process does by itself: restart, or remove itself. Both wait until the last run is released.
    private func next(_ context: Context) -> [Action] {
        guard context.stage == .serving, !isBeingRemoved, !isReleasing else { return [] }
        switch phase {
        case .restarting(_, let due):
            // A clock that was set back must not make the delay longer.
            return [.restart(at: due, after: min(max(.zero, due - context.now), restarts.delay ?? .zero))]
        case .created, .exited:
            return context.options?.removesItself == true && userRestarts == 0 && pendingRestart == nil ? [.remove] : []
        case .starting, .running, .paused: return []
        }
    }

    private func decision(_ options: StandaloneOptions?) -> RestartDecision? {
        options.map {
            RestartDecision(
                policy: $0.restart, restarts: restarts.count, formerDelay: restarts.delay,
                wasStoppedByUser: restarts.isSuspended)
        }
    }
}
