package import Model

/// Turns successive readings of a host into its conditions, which begin and end without flapping. Pure.
///
/// It counts readings and not time, so a daemon that was paused reports nothing false.
package struct ConditionTracker: Sendable {
    private enum Limits {
        /// A fault that can be a short peak becomes a condition after this many readings in a row.
        static let begin = 3
        /// A condition ends after this many readings in a row without its fault.
        static let end = 3
    }

    /// These faults are no peaks, so one reading is enough.
    private static let immediate: Set<NodeCondition.Kind> = [.diskFull, .noInodes, .diskReadOnly, .diskHanging]

    /// In the order in which they began.
    package private(set) var conditions: [NodeCondition] = []
    /// For each kind, the number of readings in a row that contradict `conditions`.
    private var streaks: [NodeCondition.Kind: Int] = [:]

    package init() {}

    /// Begins and ends conditions by the next reading.
    package mutating func note(_ reading: HostReading) {
        let active = Set(conditions.map(\.kind))
        let faults = reading.faults(active: active)
        let previous = streaks
        streaks = [:]
        for kind in active.symmetricDifference(faults.map(\.kind)) { streaks[kind] = previous[kind, default: 0] + 1 }
        for kind in active where streaks[kind] == Limits.end {
            conditions.removeAll { $0.kind == kind }
            streaks[kind] = nil
        }
        for fault in faults where streaks[fault.kind] == (Self.immediate.contains(fault.kind) ? 1 : Limits.begin) {
            conditions.append(fault.condition)
            streaks[fault.kind] = nil
        }
    }
}
