import Model
import Platform

/// What a node tells its managers before its daemon exits.
extension DispatcherSession {
    /// Why the daemon exits.
    enum Ending: Equatable {
        /// The host shuts down or reboots, so the tasks have to move.
        case hostShutdown
        /// Only the daemon stops, and the tasks keep running. Confirmed once the leader has stored that.
        case daemonStop(isConfirmed: Bool)

        func add(to registration: inout Registration) {
            switch self {
            case .hostShutdown:
                registration.isShuttingDown = true
                registration.problem = "its host was told to shut down"
                registration.hasFullDisk = nil
            case .daemonStop: registration.isStopping = true
            }
        }
    }

    /// Between two looks whether the managers have acted.
    private static let pollInterval: Duration = .milliseconds(20)

    /// Has the managers move the node's tasks, because its host shuts down. The tasks leave names and load balancing before they
    /// are told to stop. Returns whether all have ended within `limit`.
    public func handOverTasks(within limit: Duration) async -> Bool {
        await announce(.hostShutdown, needing: .hostShutdown, within: limit) { await !runsTasks() }
    }

    /// Asks the managers to wait for this node, whose daemon stops. Returns whether they have confirmed that within `limit`.
    public func announceStop(within limit: Duration) async -> Bool {
        await announce(.daemonStop(isConfirmed: false), needing: .plannedStop, within: limit) {
            ending == .daemonStop(isConfirmed: true)
        }
    }

    /// Records the leader's answer to a registration that announced the stop.
    func confirmStop() {
        if case .daemonStop = ending, features.contains(.plannedStop) { ending = .daemonStop(isConfirmed: true) }
    }

    /// Registers again and waits until `isDone`. Gives up at once if the leader runs a version without the feature.
    private func announce(
        _ reason: Ending, needing feature: DispatchFeatures, within limit: Duration, until isDone: () async -> Bool
    ) async -> Bool {
        await worker.stopRestarting()
        ending = reason
        changes.wake()
        _ = try? await time.poll(every: Self.pollInterval, within: limit) {
            await isDone() || (isConnected && !features.contains(feature))
        }
        return await isDone()
    }

    /// Whether a task has not ended, as far as the managers were told.
    private func runsTasks() async -> Bool {
        if await worker.runsTasks { return true }
        return isReporting
    }
}
