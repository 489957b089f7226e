import DockerAPI
import Platform

/// The life cycle of one container: events in, actions out. Nothing here touches a process, a file or a clock.
///
///     created ─► starting ─► running ◄─► paused
///                  ▲   ▲        │
///                  │   └─ restarting ◄─ (restart policy)
///                  └──────── exited ◄───┘
///
/// An event that does not apply to the present phase changes nothing: reports of the runtime and timers may come late.
struct ContainerLife: Sendable, Equatable {
    enum Phase: Sendable, Equatable {
        /// The root file system is mounted, and no process has run yet. `startError` says why the last start failed.
        case created(startError: String?)
        case starting(Start)
        case running(Run)
        /// The processes are frozen.
        case paused(Run)
        case exited(End)
        /// The restart policy starts the container again at that time.
        case restarting(End, at: Timestamp)
    }

    /// A start whose outcome is not known yet.
    enum Start: Sendable, Equatable {
        /// A user's or a task's start. `after` is nil for the first run.
        case requested(after: End?)
        /// A start by the restart policy, which was due at that time.
        case byPolicy(after: End, due: Timestamp)

        var former: End? {
            switch self {
            case .requested(let end): end
            case .byPolicy(let end, _): end
            }
        }
    }

    /// A container that has processes.
    struct Run: Sendable, Equatable {
        var startedAt: Timestamp
        /// The first process; nil if it ended before it could be identified.
        var process: ProcessIdentity?
        var monitor: ProcessIdentity?
        /// Set from the beginning of a stop. Health is not checked then.
        var stopper: Stopper?
    }

    /// A container whose last run is over.
    struct End: Sendable, Equatable {
        /// Nil if the container was lost before its first run.
        var startedAt: Timestamp?
        var exit: ContainerExit
        /// Why a later start failed.
        var startError: String?
        /// False until the runtime, the networks and the mounts of the run have been given back.
        var isReleased = false
    }

    /// The origin of a stop.
    enum Stopper: Sendable, Equatable {
        /// A user or a task. The restart policy is suspended until the next start, and a user's restart is cancelled.
        case client
        /// The first half of a user's restart. The restart policy is suspended until the next start.
        case restart
        /// The shutdown of the host. The restart policy applies again when the daemon starts.
        case shutdown
        /// The engine, because the container's monitor has ended. The restart policy applies.
        case lostMonitor
    }

    /// The options of a user's restart; nil takes the container's own.
    struct UserRestart: Codable, Sendable, Equatable {
        var grace: Duration?
        var signal: Int32?
    }

    /// What the restart policy has done since the last start by a user.
    struct Restarts: Sendable, Equatable {
        var count = 0
        /// The pause before the last restart.
        var delay: Duration?
        /// True after a user's stop.
        var isSuspended = false
    }

    enum Event: Sendable {
        /// Wait until the last run is released, and check `refusalToStart`.
        case startRequested
        /// The timer of `Action.restart` has run out.
        case restartIsDue(Timestamp)
        case started(Run)
        /// All that the start had made is removed again.
        case startFailed(String)
        /// The former daemon ended during the start, and no process came of it.
        case startWasInterrupted
        /// The process of the former daemon's container is still there.
        case adopted
        case paused
        case resumed
        case stopRequested(by: Stopper)
        /// A user has sent SIGKILL or the container's stop signal.
        case killed
        case outOfMemory
        case ended(ContainerExit)
        /// The host went down with the container. That is no failure for the restart policy.
        case endedByReboot(ContainerExit)
        /// The runtime still knows a container that ended under the former daemon.
        case leftoversFound
        /// `Action.release` is done.
        case released
        /// A user's restart, which is a stop and a start. The end between them does not remove a `--rm` container.
        case userRestartBegan(UserRestart)
        case userRestartEnded
        /// Check `refusalToRemove` first.
        case removalBegan
        case removalFailed
        /// All containers are adopted, and the engine begins to serve.
        case engineOpened
    }

    enum Action: Sendable, Equatable {
        /// Post an event of the Engine API.
        case announce(String, [String: String] = [:])
        /// Watch for the end of the run, and send `ended`.
        case watch(Run)
        case beginHealthChecks
        case endHealthChecks
        /// Give back what the run held, and send `released`.
        case release
        /// Send `restartIsDue(at)` after the delay.
        case restart(at: Timestamp, after: Duration)
        /// Start the processes, and send `started` or `startFailed`.
        case launch
        /// Repeat a user's restart that the former daemon did not finish.
        case repeatRestart(UserRestart)
        /// Remove the container with its anonymous volumes.
        case remove
    }

    /// The facts outside the container that decisions depend on.
    struct Context: Sendable {
        /// Nil for a task's container, which the managers replace.
        var options: StandaloneOptions?
        var stage = Stage.serving
        var now: Timestamp
    }

    /// What the engine is doing. Containers restart and remove themselves only while it serves.
    enum Stage: Sendable { case adopting, serving, shuttingDown }

    var phase = Phase.created(startError: nil)
    var restarts = Restarts()
    /// True during a removal, when nothing else may begin with the container. Not stored.
    var isBeingRemoved = false
    /// The number of restarts by users that are under way. Not stored.
    var userRestarts = 0
    /// True if a stop or a kill has followed the restarts that are under way. Not stored.
    var isRestartCancelled = false
    /// A user's restart that has not started the container yet. It is stored, so that the next daemon finishes it.
    var pendingRestart: UserRestart?
    /// Whether the present run has been announced as out of memory. Not stored.
    var isOutOfMemory = false

    /// The present run; nil unless the container is running or paused.
    var run: Run? {
        switch phase {
        case .running(let run), .paused(let run): run
        case .created, .starting, .exited, .restarting: nil
        }
    }

    /// The last run of a container that has exited or waits for its restart.
    var end: End? {
        switch phase {
        case .exited(let end), .restarting(let end, _): end
        case .created, .starting, .running, .paused: nil
        }
    }

    var isStarting: Bool { if case .starting = phase { true } else { false } }
    var isReleasing: Bool { end?.isReleased == false }

    /// When the restart policy starts the container, also while that start is under way.
    var restartsAt: Timestamp? {
        switch phase {
        case .restarting(_, let due), .starting(.byPolicy(_, let due)): due
        default: nil
        }
    }

    /// Why the container cannot be started now, as the end of "container ID is …"; nil if it can.
    var refusalToStart: String? {
        if isBeingRemoved { return "being removed" }
        return switch phase {
        case .created, .exited, .restarting: nil
        case .starting: "starting"
        case .running: "running"
        case .paused: "paused"
        }
    }

    /// The state that forbids a removal without force; nil if there is none.
    var refusalToRemove: String? {
        switch phase {
        case .created, .exited: nil
        case .starting, .restarting: "restarting"
        case .running: "running"
        case .paused: "paused"
        }
    }
}
