import APIClient
import Compose
import Model
import Platform
import Stacks

/// A release with other variables or another override, from the source that the managers keep. It changes only what these change.
struct StackRevision {
    let stack: String
    /// The command's arguments, with `--plan`, `--yes` and the options of `ConvergenceWait`.
    let arguments: Arguments
    let session: Session

    /// Deploys the stack with edited settings, or with `--plan` shows what that would change.
    ///
    /// - Parameter edit: changes the override or the variables. It may be called again.
    func run(reason: String, edit: (inout PushSettings) throws -> Void) async throws {
        let releases = try await session.engine.releases(of: stack)
        guard let newest = releases.last else { throw try await StackReleases.lack(of: stack, session) }
        guard !releases.followTemplate else {
            let application = try await Application(installedAs: stack, session, edit: edit)
            return try await application.withDefinition { definition in
                let deployment = try await application.deployment(of: definition, reason: reason, arguments, session)
                if arguments.flag("plan") {
                    try await deployment.plan(in: session)
                } else {
                    try await application.run(deployment, session)
                }
            }
        }
        var settings = try await session.engine.settings(of: stack)
        let basis = ReleaseSpec.Basis(settings.stack, newest: newest)
        try edit(&settings)
        guard let source = try await session.engine.source(of: newest) else {
            let command =
                newest.source == nil ? "Deploy it from its files once more" : "Run 'clusterctl stack rebuild \(stack)'"
            throw Failure("the managers do not have the source of \(stack)", hint: "\(command), and they keep it.")
        }
        let former = try await session.engine.spec(of: newest)
        var release: ReleaseSpec
        do { release = try StackDefinition(again: source, of: former, settings: settings).release(prunes: true) } catch
        {
            throw Failure("\(error)")
        }
        release.source = former.source
        release.basis = basis
        release.reason = reason
        release.keepsChanges = true
        release.timeoutNanoseconds = try arguments.nanoseconds("timeout")
        release.stack.rollsBack = true
        let deployment = StackDeployment(release, files: .none, arguments)
        if arguments.flag("plan") {
            try await deployment.plan(in: session)
        } else {
            try await deployment.run(in: session)
        }
    }
}

extension PushSettings {
    /// Changes the override.
    mutating func editOverride(_ edit: (inout StackOverride) throws -> Void) throws {
        guard var edited = override else {
            throw stack.preview == nil
                ? Failure("not all managers keep overrides yet", hint: "Upgrade all managers first.")
                : Failure("\(stack.id) is a preview, which has no override")
        }
        do { try edit(&edited) } catch let error as ComposeError { throw Failure("\(error)") }
        override = edited
    }
}

extension [StackRelease] {
    /// Whether the stack is an installed application.
    var followTemplate: Bool { (current ?? last)?.template != nil }
}
