import DockerAPI
import Engine
import Model
import Platform

/// Chooses the next piece of work, and handles its failure.
extension TaskStateMachine {
    /// Begins the next step, if the machine is idle.
    mutating func step(at now: Timestamp) -> [Action] {
        guard activity == .idle else { return [] }
        switch container {
        case .running(let run):
            return !isWanted || run.postStart.failure != nil || run.isUnhealthy || endsWithHost ? begin(.stop) : []
        case .draining: return isWanted ? [] : begin(.stop)
        case .notStarted, .exitedDuringStart, .exited: return stepWithoutProcess(at: now)
        }
    }

    private mutating func stepWithoutProcess(at now: Timestamp) -> [Action] {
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
        activity = .working(work)
        switch work {
        case .prepare: return [.prepare]
        case .start: return [.start]
        case .stop: return [.stop]
        case .release: return [.release]
        case .remove: return [.remove]
        }
    }

    /// Ends the work in progress. A pause goes on.
    mutating func finishWork() {
        if case .working = activity { activity = .idle }
    }

    mutating func workFailed(_ reason: String, at now: Timestamp) -> [Action] {
        guard case .working(let work) = activity else { return [] }
        activity = .idle
        switch work {
        case .prepare:
            // It was given up.
            guard isWanted else { return [] }
            return become(.rejected, "preparing", error: reason, at: now)
        case .start: return become(.failed, "starting", error: reason, at: now)
        case .stop:
            activity = .resting
            return become(status.state, status.message ?? "", error: reason, at: now) + [.rest]
        case .release, .remove:
            activity = .resting
            return [.rest]
        }
    }
}
