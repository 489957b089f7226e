package import Model
import Platform

/// Settings of an update or a rollback, with defaults for those that are not set.
package struct UpdatePlan {
    package enum FailureAction { case pause, carryOn, rollback }

    let isRollback: Bool
    /// Nil: all at once.
    let parallelism: Int?
    let delay: Duration
    package let monitor: Duration
    let maxFailureRatio: Double
    package let failureAction: FailureAction
    /// Whether the service's volumes allow two tasks of a slot to run at the same time.
    let mayOverlap: Bool
    let startsFirst: Bool
    /// How many slots are updated before somebody promotes the version; nil: all of them.
    let canaries: Int?

    /// - Parameter mayOverlap: false if two tasks of a slot must not run at once because of the members beside them.
    package init(_ service: Service, mayOverlap: Bool = true) {
        isRollback = service.updateStatus?.state.hasPrefix("rollback") ?? false
        let config = isRollback ? service.spec.rollbackConfig : service.spec.updateConfig
        let wide = config?.parallelism ?? Defaults.updateParallelism
        parallelism = wide == 0 ? nil : Int(clamping: wide)
        delay = .nanoseconds(max(0, config?.delay ?? 0))
        monitor = config?.monitor.map { $0 > 0 ? .nanoseconds($0) : Defaults.updateMonitor } ?? Defaults.updateMonitor
        maxFailureRatio = config?.maxFailureRatio ?? 0
        failureAction =
            switch config?.failureAction {
            case "continue": .carryOn
            case "rollback": isRollback ? .pause : .rollback
            default: .pause
            }
        self.mayOverlap = mayOverlap && service.spec.exclusiveVolume == nil
        startsFirst = config?.order == "start-first" && self.mayOverlap
        canaries = service.canaryLimit
    }
}

/// The states of `UpdateStatus`, as the Engine API spells them.
package enum UpdateState {
    package static let updating = "updating"
    package static let paused = "paused"
    package static let completed = "completed"
    package static let rollbackStarted = "rollback_started"
    package static let rollbackPaused = "rollback_paused"
    package static let rollbackCompleted = "rollback_completed"

    /// The message of an update that cannot start new tasks before the old ones stop.
    static let stopsFirst =
        "update in progress, old tasks stop before new ones start because there is not enough capacity for both"

    /// The message of an update that waits for its canaries to be promoted. Docker's clients print it, and end.
    static func awaitsPromotion(_ name: String, canaries: Int, of total: Int) -> String {
        "\(canaries) of \(total) tasks \(canaries == 1 ? "runs" : "run") the new version. Run 'clusterctl "
            + "service promote \(name)' to update the others, or 'clusterctl service rollback \(name)' to roll back"
    }

    package static func isUnderWay(_ state: String?) -> Bool { state == updating || state == rollbackStarted }
}

extension Service {
    /// Whether its update or rollback has paused, after failures or to wait for a promotion.
    var isUpdatePaused: Bool { [UpdateState.paused, UpdateState.rollbackPaused].contains(updateStatus?.state) }
}
