import Engine

/// The two states of a task: that of its container, and the machine's own activity. They change independently, because a
/// container can exit during any activity.
extension TaskStateMachine {
    /// The state of the container's main process.
    enum ContainerState: Sendable, Equatable {
        /// This machine has not seen it run.
        case notStarted
        /// Its exit arrived before the result of its start, and is handled after that.
        case exitedDuringStart(ContainerExit)
        case running(Run)
        /// It runs and has left load balancing, but requests may still be on their way to it.
        case draining(Run)
        /// The run is kept because an exit can be reported twice, and must mean the same both times.
        case exited(Run)
    }

    /// What is known about one run of the container.
    struct Run: Sendable, Equatable {
        /// Whether the task counts as running only after its health check has passed, or the ports of its routes are open.
        var awaitsHealth: Bool = false
        var postStart: PostStart = .done
        /// The last result of the readiness check. It matters only until the task counts as running.
        var passesReadiness: Bool = false
        var readinessReports: ReportThrottle = ReportThrottle()
        /// Set for good by the first unhealthy report. The container is then stopped, whatever the desired state is.
        var isUnhealthy: Bool = false
    }

    /// The progress of the commands that follow the start: `post_start`, or the loading of a dump.
    enum PostStart: Sendable, Equatable {
        case running
        /// The container has to be stopped for this reason.
        case failed(String)
        /// They have succeeded, or there are none.
        case done

        var failure: String? { if case .failed(let reason) = self { reason } else { nil } }
    }

    /// What the machine is waiting for. It begins the next step only when it is idle.
    enum Activity: Sendable, Equatable {
        case idle
        /// The result of an action.
        case working(Work)
        /// The end of the pause after a failed stop, release or removal.
        case resting
    }

    /// The actions of which only one is in progress at a time.
    enum Work: Sendable, Equatable { case prepare, start, stop, release, remove }
}

extension TaskStateMachine.ContainerState {
    /// The current or finished run. Setting it keeps the case, and has no effect before the start.
    var run: TaskStateMachine.Run? {
        get {
            switch self {
            case .notStarted, .exitedDuringStart: nil
            case .running(let run), .draining(let run), .exited(let run): run
            }
        }
        set {
            guard let newValue else { return }
            switch self {
            case .notStarted, .exitedDuringStart: break
            case .running: self = .running(newValue)
            case .draining: self = .draining(newValue)
            case .exited: self = .exited(newValue)
            }
        }
    }

    /// The run, while its process is alive.
    var liveRun: TaskStateMachine.Run? {
        switch self {
        case .running(let run), .draining(let run): run
        case .notStarted, .exitedDuringStart, .exited: nil
        }
    }
}
