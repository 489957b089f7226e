import APIClient
import Compose
import Model
import Platform
import Stacks

/// Stores changed variables of a stack, and deploys them with `--apply`, or if the stack comes from a commit or a template.
struct VariableChange {
    let stack: String
    let values: [(name: String, value: String)]
    let removed: [String]
    /// The services that are to get the values, as the files name them.
    let receivers: [String]
    /// The variables of the stack, or those of its previews.
    let path: WritableKeyPath<StackSettings, [String: StackSettings.Variable]>
    let releases: [StackRelease]
    let arguments: Arguments
    let session: Session
    /// Whether it deploys even if the variables are stored already, which completes a command that was interrupted.
    var isForced = false
    /// The names of the values that never become secrets, which would hide them wherever they occur.
    var plain: Set<String> = []

    private var isReleased: Bool { !arguments.flag("previews") && !arguments.flag("no-release") }
    /// Whether the kept source of a stack from files gets the variables. Commits and templates are read again instead.
    private var appliesToFiles: Bool { arguments.flag("apply") && !isPushed && !releases.followTemplate }
    /// Whether `Application` stores the variables, together with those that the template generates.
    private var editsTemplate: Bool { isReleased && releases.followTemplate }
    private var revision: StackRevision { StackRevision(stack: stack, arguments: arguments, session: session) }

    func run() async throws {
        if arguments.flag("apply"), releases.isEmpty { throw try await StackReleases.lack(of: stack, session) }
        let former = try await session.engine.settings(of: stack)
        var edited = former
        try edit(&edited)
        let changesOverride = edited.override != former.override || !receivers.isEmpty
        let isDue = arguments.flag("apply") && (former.variableStatuses == nil || !former.pendingVariables.isEmpty)
        guard changesOverride || edited.stack != former.stack || isDue || isForced else {
            session.console.line("The variables of \(stack) are unchanged")
            warnOfOverridden(in: former)
            return await StackEnv.warnOfPending(in: former, session)
        }
        // Nobody may know a generated password, and the template generates another one.
        if releases.followTemplate, !arguments.flag("plan"),
            let name = removed.first(where: { former.stack.variables[$0]?.isSecret == true })
        {
            try await arguments.confirm("The data of \(stack) may need the value of \(name). Remove it?", in: session)
        }
        await warnOfMissingStack()
        try await warnOfOtherReaders(former.override)
        guard !arguments.flag("plan") else {
            if editsTemplate || isReleased && (changesOverride || appliesToFiles) {
                return try await revision.run(reason: "env", edit: edit)
            }
            return session.console.line(
                isPushed && isReleased ? "The commit is built and deployed again" : try await outlook()
            )
        }
        if !editsTemplate {
            // A wrong service must leave no variable behind.
            if !receivers.isEmpty {
                _ = try await StackServiceNames.choose(receivers.map { "\(stack)_\($0)" }, of: stack, session)
            }
            try await session.engine.editSettings(of: stack, editVariables)
        }
        let undo = VariableUndo(from: former.stack.variables, to: edited.stack.variables)
        do { try await release(changesOverride: changesOverride, undo) } catch {
            if let undo { await restore(former.stack.variables, by: undo) }
            throw error
        }
        try await warnOfUnused()
    }

    private var isPushed: Bool { releases.inForce?.source != nil }

    private func release(changesOverride: Bool, _ undo: VariableUndo?) async throws {
        guard !editsTemplate else { return try await revision.run(reason: "env", edit: edit) }
        let isEdit = changesOverride || appliesToFiles
        if isEdit {
            try await StackRevision(stack: stack, arguments: arguments, session: session, undo: undo)
                .run(reason: "env", edit: editOverride)
        }
        var rebuilds = isReleased && isPushed && receivers.isEmpty
        if isPushed, arguments.flag("apply"), !rebuilds {
            rebuilds = try await !session.engine.settings(of: stack).pendingVariables.isEmpty
        }
        if rebuilds {
            // After an edit, the definition in force has the change.
            try await StackRebuild.run(
                stack, query: [("reason", "env")] + arguments.query(flags: ["yes"]), undo: isEdit ? nil : undo, session)
        } else if !isEdit {
            session.console.line("Stored. \(try await outlook())")
        }
    }

    /// Takes the stored change back after a failure, unless a release with it runs or goes on. The leader does so only if
    /// there was a release.
    private func restore(_ former: [String: StackSettings.Variable], by undo: VariableUndo) async {
        guard isReleased else { return }
        do {
            let later = try await session.engine.releases(of: stack).filter { $0.number > releases.last?.number ?? 0 }
            // A rollback has the number of an earlier release as its origin.
            if !later.contains(where: { $0.origin == $0.number && ($0.isUnderWay || $0.state == .done) }) {
                try await session.engine.editSettings(of: stack) {
                    undo.apply(to: &$0.variables, wasReleased: !later.isEmpty)
                }
                let kept = later.isEmpty ? [] : undo.newSecrets
                let exception = kept.isEmpty ? "" : ", except for the new \(kept.joined(separator: ", "))"
                return session.console.warn(
                    "The variables are as before\(exception). --no-release stores a change without deploying it")
            }
        } catch {
            // The caller reports the first failure.
        }
        guard (try? await session.engine.settings(of: stack))?.stack.variables != former else { return }
        session.console.warn("The change is stored. 'clusterctl stack env ls \(stack)' shows whether the tasks have it")
    }

    private func edit(_ settings: inout PushSettings) throws {
        try editVariables(&settings.stack)
        try editOverride(&settings)
    }

    private func editVariables(_ settings: inout StackSettings) throws {
        if let parent = settings.preview?.parent, removed.isEmpty {
            throw Failure(
                "\(stack) is a preview, which has no variables of its own",
                hint: "Run 'clusterctl stack env set \(parent) --previews', and push again.")
        }
        for (name, value) in values {
            // A secret stays one, and keeps its form, so that a forgotten option does not show it.
            let former =
                settings[keyPath: path][name] ?? (releases.followTemplate ? TemplateProject.variable(name, value) : nil)
            var variable = StackSettings.Variable(value, isSecret: arguments.flag("secret") || former?.isSecret == true)
            variable.asVariable = arguments.flag("as-variable") ? true : former?.asVariable
            if plain.contains(name) { variable = .init(value, isSecret: false) }
            // Files such as .env have many empty values, and a secret cannot be empty.
            settings[keyPath: path][name] =
                value.isEmpty && arguments.flag("env-file") ? .init("", isSecret: false) : variable
        }
        for name in removed where settings[keyPath: path].removeValue(forKey: name) == nil {
            throw Failure("the stack \(stack) has no variable \(name)")
        }
    }

    /// Gives the variables to the services of `--service`, and takes removed ones from those that have got them that way.
    private func editOverride(_ settings: inout PushSettings) throws {
        settings.appliesVariables = appliesToFiles
        for service in receivers {
            for (name, _) in values {
                try settings.editOverride { try $0.set(["environment", name], of: service, to: "${\(name)}") }
            }
        }
        for name in removed where isReleased {
            for service in settings.override?.services(setting: ["environment", name]) ?? [] {
                try settings.editOverride { try $0.set(["environment", name], of: service, to: nil) }
            }
        }
    }

    /// The names of the variables that the definition in force uses; nil if it does not say.
    private func usedNames() async throws -> [String]? {
        guard let release = try await session.engine.releases(of: stack).basis else { return nil }
        return try await session.engine.spec(of: release).variableNames
    }

    /// A variable has one value in the whole stack, although `--service` names one receiver.
    private func warnOfOtherReaders(_ override: StackOverride?) async throws {
        guard !receivers.isEmpty, let used = try await usedNames() else { return }
        let shared = values.map(\.name).filter { name in
            used.contains(name) && Set(override?.services(setting: ["environment", name]) ?? []) != Set(receivers)
        }
        session.console.warn(
            of: shared.map {
                "\(stack) has \($0) already. Every service that reads this variable gets the new value, now or with its next deployment. "
                    + "For a value of one service alone, use 'clusterctl stack edit'"
            })
    }

    /// Storing a value again does not replace the one that the last deployment took from its shell.
    private func warnOfOverridden(in settings: PushSettings) {
        let names = values.map(\.name).filter { settings.variableStatuses?[$0] == .overridden }
        session.console.warn(
            of: names.map {
                "\(stack) runs with another value of \($0), from the shell that deployed it. Deploy again from a shell that does not set it"
            })
    }

    /// Variables may precede the first deployment, so a wrong name is no error.
    private func warnOfMissingStack() async {
        guard releases.isEmpty,
            let services = try? await session.engine.fetch([Service].self, ["services"]).map(\.spec),
            !services.contains(where: { $0.stack == stack })
        else { return }
        let hint = MistakenName(name: stack, kind: .stack, path: StackEnv.syntax.path).hint(services)
        session.console.warn(of: [
            "there is no stack \(stack) yet. "
                + (hint?.replacing("\n", with: " ") ?? "'clusterctl stack ls' lists the stacks")
        ])
    }

    private func outlook() async throws -> String {
        let unused = try await unusedNames()
        guard unused.isEmpty || unused.count < values.count else {
            return "It has no effect until the Compose files read ${\(unused[0])}"
        }
        return "The next deployment applies the change"
            + (releases.isEmpty || arguments.flag("previews")
                ? "" : ". 'clusterctl stack env set \(stack) --apply' applies it now")
    }

    private func unusedNames() async throws -> [String] {
        guard !values.isEmpty, !arguments.flag("previews"), isReleased || !releases.followTemplate && !isPushed,
            let used = try await usedNames()
        else { return [] }
        // Where the variables replace an env file, the next deployment also reads those that the last one did not have.
        let pending = try await session.engine.settings(of: stack).pendingVariables
        return values.map(\.name).filter { !used.contains($0) && !pending.contains($0) }
    }

    private func warnOfUnused() async throws {
        let unused = try await unusedNames()
        guard !unused.isEmpty else { return }
        session.console.warn(of: [
            "no service of \(stack) gets \(unused.joined(separator: ", ")). To give it to one, repeat the command with --service NAME"
        ])
    }
}
