import DockerAPI
import Engine
import Model
import Platform

/// From a started container to a task that serves: post_start commands, health checks, readiness checks and leader checks.
extension TaskStateMachine {
    var awaitsPorts: Bool { task.awaitsPorts || !status.formerPorts.isEmpty }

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

    var checks: [Action] { task.spec.checks == nil ? [] : [.check] }

    mutating func note(readiness failure: String?, at now: Timestamp) -> [Action] {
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

    mutating func note(claim: Int?) -> [Action] {
        guard isRunning, claim != status.leaderClaim else { return [] }
        status.leaderClaim = claim
        return [.report]
    }

    /// Whether it leads, and is well enough to run its handover command.
    var mayHandOver: Bool { isRunning && !isUnhealthy && status.leaderClaim != nil }

    /// Whether commands follow the start of the container.
    var hasHooks: Bool { task.spec.containerSpec?.postStart?.isEmpty == false || task.data?.load != nil }

    /// The first process runs; the managers hear it once nothing more is awaited.
    mutating func nowStarted(_ pid: Int32?, at now: Timestamp) -> [Action] {
        if isPriming {
            let message = task.data?.load == nil ? "running the commands of post_start" : "loading its dump"
            return become(.starting, message, pid: pid, at: now) + [.prime]
        }
        return isChecked ? awaitHealth(pid: pid, at: now) : runIfReady(pid: pid, at: now)
    }

    /// Reports an unhealthy container. If it served requests, it gets no more of them before it is stopped.
    mutating func followHealth(at now: Timestamp) -> [Action] {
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
    mutating func leaveLoadBalancing(at now: Timestamp) -> [Action] {
        guard status.state == .running else { return [] }
        isDraining = true
        status.isUnhealthy = true
        if isUnhealthy { status.failedCheck = failedCheck }
        status.timestamp = now
        return [.report, .drain]
    }
}
