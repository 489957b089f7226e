/// Judges what one step has done to its stack, by the promises of the manual and the test's own model.
struct StepJudge {
    /// A promise that a step has broken.
    struct Finding: CustomStringConvertible {
        let promise: String
        let detail: String

        var description: String { "\(promise): \(detail)" }
    }

    let step: HistoryStep
    /// As it was before the step.
    let model: StackModel
    let plan: StackUsers.Plan
    let ending: HistoryStep.Ending
    let before: StackView
    let after: StackView
    /// The stack's migrations that had run before the step.
    let earlierMigrations: [Program]
    /// Those that have run in the step.
    let migrations: [Program]

    func findings() throws -> [Finding] {
        let changes = try StackUsers.differences(before.specs, after.specs)
        let checks = [
            "ending": checkEnding(), "plan": checkPlan(changes), settingsPromise: checkSettings(changes),
            "tasks": checkTasks(), "migration": checkMigrations(), "stranger": checkAudience(),
            "hazard": checkHazards(), "kept protection": checkKeptProtection(), "protection note": checkNote(),
            "half-deployed note": checkHalfDeployedNote(),
        ]
        return checks.sorted { $0.key < $1.key }.compactMap { promise, detail in
            detail.map { Finding(promise: promise, detail: $0) }
        }
    }

    var isDone: Bool { ending == .done }

    /// Whether the step is a deployment that has failed and stays as far as it has come.
    private var isLeftHalfway: Bool {
        guard case .deploy(let source) = step, case .releaseFailed = ending else { return false }
        return !model.rollsBack(source)
    }

    /// The settings that the step asks for. Each setting has its value from one of these.
    private var wanted: [StackValues] {
        switch step {
        case .deploy(let source): return model.newStack(from: source, after: before)
        case .rollBack(let number): return [model.worked[number]?.values ?? [:]]
        case .restore: return [before.values] + (model.isHalfDeployed ? model.valuesInForce(before) : [])
        default:
            var values = before.values
            if let named = step.named { values[named.key] = named.value }
            // The next release has a variable that was only stored.
            let stored = after.variables.map { ("web.\($0)", $1) }.filter { step.isEdit && values[$0.0] != nil }
            return [values, values.merging(stored) { $1 }]
        }
    }

    // MARK: Endings and plans

    /// A step succeeds unless it has an image that does not work, and one that brings such an image fails.
    private func checkEnding() -> String? {
        if case .refused(let reason) = ending { return "it was refused: \(reason)" }
        if case .deploy(let source) = step, source.breaksBuild { return ending == .buildFailed ? nil : "it has built" }
        guard step.isRelease else { return nil }
        // An edit neither repairs nor waits for a service that it leaves alone. The override may give `web` a stored variable.
        let edited = [step.named?.key, model.inForce?.hasMode == true ? "web.MODE" : nil].compactMap { $0?.service }
        let needed = wanted.map { $0.filter { !step.isEdit || edited.contains($0.key.service) } }
        guard isDone else { return needed.contains(where: \.isBroken) ? nil : "it has failed without a cause" }
        let brought = step.isEdit ? after.values.filter { before.values[$0.key] != $0.value } : after.values
        return brought.isBroken ? "it has succeeded with an image that does not work" : nil
    }

    /// What has changed is what the plan said. A release that fails changes a part of that at most.
    private func checkPlan(_ changes: [String: [String]]) -> String? {
        var changes = changes
        if step == .restore { changes = after.specs.mapValues { _ in [] } }
        // A failure restores the protections that the release has widened.
        let restored = "Labels." + Audience.label
        let isPart = changes.allSatisfy { name, paths in
            paths == [restored] || plan.changes[name].map { Set($0 + [restored]).isSuperset(of: paths) } == true
        }
        guard isDone ? changes != plan.changes : isLeftHalfway && !isPart else { return nil }
        return "it said \(plan.changes), but the changes are \(changes)"
    }

    /// The next edit or restore after a deployment that stays halfway says so. In a whole stack, no step does.
    private func checkHalfDeployedNote() -> String? {
        if plan.isHalfDeployed { return model.isHalfDeployed ? nil : "it calls a whole stack half-deployed" }
        return model.hasJustFailed && (step.isEdit || step == .restore)
            ? "it does not say that the stack is half-deployed" : nil
    }

    // MARK: Settings and tasks

    private var settingsPromise: String {
        if step.isEdit { return isDone ? "edit" : "failed edit" }
        if case .deploy = step { return !isDone ? "failed deployment" : plan.isUpToDate ? "up to date" : "deployment" }
        return step.kind
    }

    /// A step that succeeds has the settings that it asks for, and no others. One that fails is undone, unless it stays halfway.
    private func checkSettings(_ changes: [String: [String]]) -> String? {
        var allowed = isDone ? wanted : [before.values]
        if case .releaseFailed = ending, !step.isEdit {
            // The rollback of a deployment may set back changes by hand, as the deployment itself would have.
            allowed += isLeftHalfway ? wanted : model.valuesInForce(before)
            if step == .restore { allowed.append([:]) }
        }
        let keys = Set(allowed.flatMap(\.keys)).union(after.values.keys).sorted()
        let wrong = keys.filter { key in !allowed.contains { $0[key] == after.values[key] } }
        guard wrong.isEmpty else {
            return wrong.map { "\($0) is \(after.values[$0] ?? "gone"), not \(allowed[0][$0] ?? "gone")" }
                .joined(separator: "; ")
        }
        guard step.isEdit || ending == .buildFailed else { return nil }
        // That includes restarts, and the settings that `values` lacks.
        let edited = keys.filter { before.values[$0] != after.values[$0] }.map {
            "\(model.name)_\($0.service)"
        }
        let others = changes.filter { !edited.contains($0.key) }
        return others.isEmpty ? nil : "it has also changed \(others)"
    }

    /// Each server whose image works has a task with that image.
    private func checkTasks() -> String? {
        let idle = after.services.filter { service in
            service != "migrate" && !after.running.contains(service)
                && Program(tag: after.values["\(service).image"] ?? "").fate == .works
        }
        return idle.isEmpty ? nil : "no task runs of \(idle)"
    }

    // MARK: Migrations

    /// A migration runs only if the step names it, and a deployment that succeeds has run its own.
    private func checkMigrations() -> String? {
        let current = before.values["migrate.image"].map { Program(tag: $0) }
        var named: [Program?] = []
        switch step {
        case .deploy(let source):
            let isDue = current != source.migration || earlierMigrations.last != current || current?.fate != .works
            if isDue || before.values["migrate.LOG"] != after.values["migrate.LOG"] { named = [source.migration] }
            let hasRun = (current == source.migration ? earlierMigrations + migrations : migrations).contains(
                source.migration)
            if isDone, !hasRun { return "\(source.migration) has not run" }
        case .editLog("migrate", _): named = [model.inForce?.source.migration]
        // A later migration may have changed the data.
        case .restore where current == model.inForce?.source.migration: named = [current]
        default: break
        }
        // Only a migration that fails gets further attempts.
        let isRepeated = migrations.count > 1 && migrations.contains { $0.fate == .works }
        guard isRepeated || !migrations.allSatisfy(named.contains) else { return nil }
        return "\(migrations) has run, but the step names \(named.compactMap(\.self))"
    }
}
