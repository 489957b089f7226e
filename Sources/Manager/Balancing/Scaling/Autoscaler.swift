package import Model
import Planning
package import Platform

/// Decides how many replicas one service should have. Pure: figures and time come in.
///
/// More come at once, fewer only after nothing else was needed for the whole cooldown. What is not known never takes a task away, so
/// a new leader begins with a cooldown of watching.
package struct Autoscaler {
    enum Limits {
        /// The largest difference between need and present number that changes nothing.
        static let tolerance = 0.1
        /// Tasks that one decision may add where the service has few.
        static let leastStep = 4
    }

    /// A service as it is now.
    package struct Observation {
        package var replicas: Int
        /// Of tasks that run, as far as it is known.
        package var usage: [TaskUsage]
        package var isUpdating = false
        /// When the number was changed last.
        package var lastChange: Timestamp?
        /// Since when a number that a user has set holds against the schedule.
        package var heldSince: Timestamp?
        package var now: Timestamp
        package var monotonic: Duration

        package init(
            replicas: Int, usage: [TaskUsage], isUpdating: Bool = false, lastChange: Timestamp? = nil,
            heldSince: Timestamp? = nil, now: Timestamp, monotonic: Duration
        ) {
            self.replicas = replicas
            self.usage = usage
            self.isUpdating = isUpdating
            self.lastChange = lastChange
            self.heldSince = heldSince
            self.now = now
            self.monotonic = monotonic
        }
    }

    package enum Verdict: Equatable {
        /// With the reason.
        case stay(String)
        case change(to: Int, because: String)
    }

    /// The number of replicas that one target needs.
    private struct Need {
        var replicas: Int
        var words: String
    }

    /// Needs during the last cooldown.
    private var needs: [(at: Duration, replicas: Int)] = []
    private let begin: Duration

    /// - Parameter begin: when this leader began to watch the service, by its monotonic clock.
    package init(begin: Duration) { self.begin = begin }

    package mutating func decide(_ policy: ScalePolicy, _ seen: Observation) -> Verdict {
        if seen.isUpdating { return .stay("an update is under way") }
        let due = policy.schedule?.inForce(at: seen.now)
        let scheduled = due.flatMap { due in seen.heldSince.map { $0 >= due.since } == true ? nil : due.replicas }
        guard !policy.targets.isEmpty else { return follow(scheduled, policy, seen) }

        // Managers never go to 0 where there are targets: nobody would use anything any more.
        if seen.replicas == 0, seen.heldSince != nil, scheduled == nil { return .stay("set to 0 by a user") }
        let lowest = min(max(policy.bounds.lowerBound, scheduled ?? 0), policy.bounds.upperBound)
        if seen.replicas < lowest {
            let isScheduled = scheduled.map { $0 > policy.bounds.lowerBound } ?? false
            return .change(to: lowest, because: isScheduled ? "the schedule" : "the lower bound is \(lowest)")
        }
        if seen.replicas > policy.bounds.upperBound {
            return .change(to: policy.bounds.upperBound, because: "the upper bound is \(policy.bounds.upperBound)")
        }
        let need = policy.targets.map { Self.need($0, seen) }.reduce(nil as Need?) { most, next in
            most.map { next.replicas > $0.replicas ? next : $0 } ?? next
        }
        guard let need else { return .stay("") }
        needs.removeAll { seen.monotonic - $0.at >= policy.cooldown }
        needs.append((seen.monotonic, need.replicas))
        if need.replicas > seen.replicas { return grow(to: need, policy, seen) }
        return shrink(need, lowest: lowest, policy, seen)
    }

    /// Where only the schedule counts.
    private func follow(_ scheduled: Int?, _ policy: ScalePolicy, _ seen: Observation) -> Verdict {
        guard let scheduled else {
            let isHeld = seen.heldSince != nil
            return .stay(isHeld ? "set by a user until the schedule's next time" : "the schedule has not begun yet")
        }
        let wanted = min(max(scheduled, policy.bounds.lowerBound), policy.bounds.upperBound)
        return wanted == seen.replicas ? .stay("as scheduled") : .change(to: wanted, because: "the schedule")
    }

    private func grow(to need: Need, _ policy: ScalePolicy, _ seen: Observation) -> Verdict {
        let step = max(seen.replicas * 2, seen.replicas + Limits.leastStep)
        let wanted = min(need.replicas, step, policy.bounds.upperBound)
        guard wanted > seen.replicas else { return .stay("\(need.words), but the upper bound is \(wanted)") }
        return .change(to: wanted, because: need.words)
    }

    private func shrink(_ need: Need, lowest: Int, _ policy: ScalePolicy, _ seen: Observation) -> Verdict {
        let recent = max(needs.map(\.replicas).max() ?? seen.replicas, lowest)
        guard recent < seen.replicas else { return .stay(need.words) }
        // A change farther ahead than the cooldown is from a leader whose clock ran ahead.
        let rested = seen.lastChange.map { abs(($0 - seen.now).seconds) >= policy.cooldown.seconds } ?? true
        guard rested, seen.monotonic - begin >= policy.cooldown else {
            return .stay("\(need.words). \(recent) would be enough, but the cooldown is not over")
        }
        return .change(to: max(recent, (seen.replicas + 1) / 2), because: need.words)
    }

    private static func need(_ target: ScalePolicy.Target, _ seen: Observation) -> Need {
        let values = seen.usage.compactMap(target.value)
        guard !values.isEmpty else { return Need(replicas: seen.replicas, words: "no metrics for \(target.name)") }
        let sum = values.reduce(0, +)
        let (used, present) = (sum / target.perTask, Double(seen.replicas))
        // Tasks without figures use nothing when more are asked for, and their full part when fewer are.
        let most = used + Double(max(0, seen.replicas - values.count))
        var replicas = seen.replicas
        if used > present * (1 + Limits.tolerance) {
            replicas = whole(used)
        } else if most < present * (1 - Limits.tolerance) {
            replicas = max(1, whole(most))
        }
        return Need(replicas: replicas, words: target.words(sum / Double(values.count)))
    }

    private static func whole(_ value: Double) -> Int {
        value.isNaN ? 0 : Int(min(max(0, value), Double(ServiceMode.replicaLimit)).rounded(.up))
    }
}
