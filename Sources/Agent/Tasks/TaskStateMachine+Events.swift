import Engine
import Model

/// What the state machine of a task takes in, and what it asks for.
extension TaskStateMachine {
    enum Event: Sendable {
        /// The managers' newest word on the task.
        case assign(ClusterTask)
        /// The managers no longer know the task.
        case unassign
        /// How far `prepare` is, in words.
        case progress(String)
        /// `prepare` is done: the container exists.
        case prepared
        /// `start` is done. A task whose health is checked runs, for the managers, once it is healthy.
        case started(pid: Int32, isChecked: Bool = false, exposedPorts: [UInt16] = [])
        /// The ports of its routes on which a task that runs does not listen.
        case closedPorts([UInt16])
        /// The ports that a task which is being prepared for waking has to open, because its predecessor listens on them.
        case formerPorts([UInt16])
        /// The task with this ID runs a database server on its files, and has to exit before it starts.
        case awaitsTask(String)
        /// The first start that it is running, or that has failed on its volumes; nil if there is neither.
        case firstStart(FirstStart?)
        /// The highest status of its answers to the checks of its routes.
        case answered(Int)
        /// It has passed these checks for the first time, or for the second.
        case passed(isFirst: Bool)
        /// `prime` is done; the reason where a command has failed.
        case primed(String?)
        /// Its health has changed, or a check has failed while it starts. `failedCheck` is `ContainerHealth.lastFailure`.
        case health(ContainerHealth.Status, failedCheck: String? = nil)
        /// Its readiness check passes, or fails for this reason.
        case readiness(failure: String?)
        /// Its leader check passes or fails. See `TaskStatus.leaderClaim`.
        case leaderCheck(claim: Int?)
        /// The kernel has killed processes of its running container. The event is repeated for as long as that runs.
        case memoryKills(MemoryKills)
        /// The pause after `.drain` is over.
        case drained
        /// The work under way has failed.
        case failed(String)
        /// The container has ended; by itself, or because it was stopped.
        case exited(ContainerExit)
        /// `release` or `remove` is done.
        case done
        /// The pause after one of these could not be done is over.
        case rested
        /// More or less of the task's secrets and configs is here now.
        case supplied(Supply)
        /// No manager answers, and the task's `restartDelay` has passed.
        case restart
        /// The host shuts down, and it is this task's turn: it stops if it runs, and does not start any more.
        case hostShutdown
    }

    /// How much of the secrets and configs that a task needs is here.
    enum Supply: Sendable, Equatable {
        case complete
        /// No manager was heard yet.
        case awaited
        /// The managers have said all, and these were not in it.
        case missing(String)
    }

    enum Action: Sendable, Equatable {
        /// The status has changed: persist it and tell the managers.
        case report
        /// Make sandbox and container.
        case prepare
        /// Start the container.
        case start
        /// Make the sandbox again, and start the container that has ended.
        case restart
        /// Run the commands that follow the start.
        case prime
        /// Say `.health` of a container without a health check, by the ports of its routes and its answers there.
        case awaitPorts
        /// Say `.closedPorts` of a task that got other routes while it runs, until there are none.
        case watchPorts
        /// Say `.answered` of a task that runs.
        case ask
        /// Run its readiness check and its leader check for as long as the container runs.
        case check
        /// Run its handover command, although it does not stop.
        case handOver
        /// Give the nodes time to hear that it takes no more requests.
        case drain
        /// Ask the container to stop, then kill it.
        case stop
        /// Give back addresses and sandbox: nothing runs any more.
        case release
        /// Remove container and sandbox.
        case remove
        /// Wait before trying again to stop or release something, for as long as it takes.
        case rest
        /// The task is gone: forget it.
        case forget
    }
}
