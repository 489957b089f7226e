/// Counts what a history has done, so that the test fails if its steps become too alike.
struct HistoryMix: CustomStringConvertible {
    /// What each history must have.
    private static let required = [
        "deploy", "editImage", "editLog", "setVariable", "storeVariable", "repair", "protectByHand", "restart",
        "rollBack", "restore", "refusal", "up to date", "kept protection", "wider protection", "moved route",
        "failed build", "failed migration", "failed service", "time limit", "failed edit", "step while half-deployed",
    ]

    private var counts: [String: Int] = [:]

    /// The share of the releases that have failed, in percent. A deployment whose build fails counts as one.
    var failedPercent: Int { 100 * counts["failure", default: 0] / max(1, counts["release", default: 0]) }
    /// Whether about a third of the releases have failed, and everything that is required has happened.
    var isAsIntended: Bool { (30...40).contains(failedPercent) && Self.required.allSatisfy(counts.keys.contains) }
    var description: String { counts.sorted { $0.key < $1.key }.map { "\($1) \($0)" }.joined(separator: ", ") }

    mutating func noteRefusal() { counts["refusal", default: 0] += 1 }

    mutating func note(_ judge: StepJudge) {
        let (step, before, after, hasFailed) = (judge.step, judge.before, judge.after, judge.ending != .done)
        var events = [
            step.kind: true, "failure": hasFailed, "failed build": judge.ending == .buildFailed,
            "release": hasFailed || before.releases.last != after.releases.last,
            "failed edit": hasFailed && step.isEdit, "step while half-deployed": judge.model.isHalfDeployed,
            "kept protection": judge.keepsProtection,
        ]
        if case .deploy(let source) = step, judge.ending != .buildFailed {
            let fates = [source.web.fate, source.worker?.fate]
            events["up to date"] = !hasFailed && judge.plan.isUpToDate
            events["failed migration"] = hasFailed && judge.migrations.last?.fate == .crashes
            events["failed service"] = hasFailed && fates.contains(.crashes)
            events["time limit"] = hasFailed && (fates + [source.migration.fate]).contains(.hangs)
            events["wider protection"] = before.audience ?? .everybody < after.audience ?? .office
            events["moved route"] = before.routed != after.routed
        }
        for (event, happened) in events where happened { counts[event, default: 0] += 1 }
    }
}
