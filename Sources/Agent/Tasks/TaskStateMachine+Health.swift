import DockerAPI
import Engine
import Model
import Platform

/// From a started container to a task that serves: post_start commands, health checks, readiness checks and leader checks.
extension TaskStateMachine {
    var awaitsPorts: Bool { task.awaitsPorts || !status.formerPorts.isEmpty }

    /// Handles the result of a successful start.
    mutating func started(pid: Int32, hasHealthCheck: Bool, at now: Timestamp) -> [Action] {
        // A container starts once. A restart begins with a new machine.
        guard container.run == nil else { return [] }
        restarts.hasRun = true
        if case .exitedDuringStart(let exit) = container {
            container = .exited(Run())
            // The managers take `running` as the sign that the dump is loaded.
            let running = task.data?.load == nil ? become(.running, "started", pid: pid, at: now) : []
            return running + ended(exit, at: now)
        }
        let run = Run(awaitsHealth: hasHealthCheck || awaitsPorts, postStart: hasHooks ? .running : .done)
        container = .running(run)
        let actions = reportStart(of: run, pid: pid, at: now) + followHealth(at: now) + checks
        return actions + (!hasHealthCheck && awaitsPorts ? [.awaitPorts] : [])
    }

    /// Handles the end of the commands that follow the start.
    mutating func note(postStartFailure failure: String?, at now: Timestamp) -> [Action] {
        guard container.run?.postStart == .running else { return [] }
        container.run?.postStart = failure.map(PostStart.failed) ?? .done
        guard failure == nil, let run = container.liveRun else { return [] }
        return reportStart(of: run, pid: nil, at: now) + followHealth(at: now)
    }

    private mutating func awaitHealth(pid: Int32? = nil, at now: Timestamp) -> [Action] {
        become(.starting, "waiting for the container to be healthy", awaitsHealth: true, pid: pid, at: now)
    }

    /// A task with a readiness check is `starting` until it has passed that once, so that all waits for a start include it.
    private mutating func runIfReady(_ run: Run, pid: Int32? = nil, at now: Timestamp) -> [Action] {
        guard task.spec.checks?.readiness == nil || run.passesReadiness || status.state >= .running else {
            return become(.starting, "waiting for the container to be ready", awaitsHealth: true, pid: pid, at: now)
        }
        return become(.running, restarts.message, pid: pid, at: now)
    }

    var checks: [Action] { task.spec.checks == nil ? [] : [.check] }

    mutating func note(readiness failure: String?, at now: Timestamp) -> [Action] {
        guard var run = container.liveRun, isWanted, !run.isUnhealthy, !endsWithHost else { return [] }
        run.passesReadiness = failure == nil
        var actions: [Action] = []
        // The output of a command may differ at each attempt.
        if failure != status.failedReadiness,
            failure == nil || status.failedReadiness == nil || run.readinessReports.admit(at: now)
        {
            status.failedReadiness = failure
            actions = [.report]
        }
        container.run = run
        guard status.state == .starting, run.postStart == .done, !run.awaitsHealth || health == .healthy else {
            return actions
        }
        let started = runIfReady(run, at: now)
        return started.isEmpty ? actions : started
    }

    mutating func note(claim: Int?) -> [Action] {
        guard isRunning, claim != status.leaderClaim else { return [] }
        status.leaderClaim = claim
        return [.report]
    }

    /// Whether it leads, and is well enough to run its handover command.
    var mayHandOver: Bool { isRunning && !isUnhealthy && status.leaderClaim != nil }

    /// Whether commands follow the start of the container.
    var hasHooks: Bool { task.spec.containerSpec?.postStart?.isEmpty == false || task.data?.load != nil }

    /// Reports what a started container is waiting for, or that it runs if that is nothing.
    mutating func reportStart(of run: Run, pid: Int32?, at now: Timestamp) -> [Action] {
        if run.postStart == .running {
            let message = task.data?.load == nil ? "running the commands of post_start" : "loading its dump"
            return become(.starting, message, pid: pid, at: now) + [.prime]
        }
        return run.awaitsHealth ? awaitHealth(pid: pid, at: now) : runIfReady(run, pid: pid, at: now)
    }

    /// Reports an unhealthy container. If it served requests, it gets no more of them before it is stopped.
    mutating func followHealth(at now: Timestamp) -> [Action] {
        guard let run = container.liveRun, !run.isUnhealthy, !endsWithHost else { return [] }
        switch health {
        case .starting: return status.awaitsHealth && run.awaitsHealth ? awaitHealth(at: now) : []
        case .healthy: return run.postStart == .done ? runIfReady(run, at: now) : []
        case .unhealthy:
            container.run?.isUnhealthy = true
            return leaveLoadBalancing(at: now)
        }
    }

    /// Reports that a running task takes no more requests. The status says so with `isUnhealthy`, also at a shutdown of the host.
    mutating func leaveLoadBalancing(at now: Timestamp) -> [Action] {
        guard status.state == .running, let run = container.liveRun else { return [] }
        container = .draining(run)
        status.isUnhealthy = true
        if isUnhealthy { status.failedCheck = failedCheck }
        status.timestamp = now
        return [.report, .drain]
    }
}
