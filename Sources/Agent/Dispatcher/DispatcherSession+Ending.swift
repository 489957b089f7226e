import Model
import Platform

/// What a node tells its managers before its daemon exits.
extension DispatcherSession {
    /// Why the daemon exits.
    struct Ending {
        enum Reason {
            /// The host shuts down or reboots, so the tasks have to move.
            case hostShutdown
            /// Only the daemon stops, and the tasks keep running.
            case daemonStop
        }

        let reason: Reason
        /// Whether the leader has stored it.
        var isConfirmed = false

        func add(to registration: inout Registration) {
            switch reason {
            case .hostShutdown:
                registration.isShuttingDown = true
                registration.problem = "its host was told to shut down"
                registration.hasFullDisk = nil
            case .daemonStop: registration.isStopping = true
            }
        }
    }

    /// Between two checks whether the managers have acted.
    private static let pollInterval: Duration = .milliseconds(20)

    /// Has the managers move the node's tasks, because its host shuts down. The tasks leave names and load balancing before they
    /// are told to stop. Returns whether all have ended within `limit`. A node that reaches no manager does not wait that long.
    public func handOverTasks(within limit: Duration) async -> Bool {
        await announce(Ending(reason: .hostShutdown), within: limit) {
            await worker.isAlone ? true : await !runsTasks()
        }
        return await !runsTasks()
    }

    /// Waits until the leader has stored the shutdown and was sent all statuses. Otherwise it would take the node for lost.
    public func finishReports(within limit: Duration) async {
        _ = try? await time.poll(every: Self.pollInterval, within: limit) {
            if await worker.isAlone { return true }
            return await !runsTasks() && ending?.isConfirmed == true
        }
    }

    /// Asks the managers to wait for this node, whose daemon stops. Returns whether they have confirmed that within `limit`.
    public func announceStop(within limit: Duration) async -> Bool {
        await announce(Ending(reason: .daemonStop), within: limit) { ending?.isConfirmed == true }
        return ending?.isConfirmed == true
    }

    /// Records the leader's response to a registration that announced the stop.
    func confirmStop() { ending?.isConfirmed = true }

    /// Registers again and waits until `isDone`.
    private func announce(_ ending: Ending, within limit: Duration, until isDone: () async -> Bool) async {
        await worker.stopRestarting()
        self.ending = ending
        changes.wake()
        _ = try? await time.poll(every: Self.pollInterval, within: limit) {
            await isDone()
        }
    }

    /// Whether a task has not ended, as far as the managers were told.
    private func runsTasks() async -> Bool {
        if await worker.runsTasks { return true }
        return isReporting
    }
}
