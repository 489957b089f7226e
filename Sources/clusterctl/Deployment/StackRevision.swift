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
    /// For variables that are already stored.
    var undo: VariableUndo?

    /// Deploys the stack with edited settings, or with `--plan` shows what that would change.
    ///
    /// - Parameter edit: changes the override or the variables. It may be called again.
    func run(reason: String, edit: (inout PushSettings) throws -> Void) async throws {
        let timeout = try arguments.nanoseconds("timeout")
        let isPlan = arguments.flag("plan")
        try await Retry.whileOvertaken {
            if !isPlan { try await session.awaitReleases(of: stack, arguments) }
            let releases = try await session.engine.releases(of: stack)
            guard !releases.isEmpty else { throw try await StackReleases.lack(of: stack, session) }
            guard !releases.followTemplate else { return try await runTemplate(reason: reason, edit: edit) }
            var release: ReleaseSpec
            do { release = try await session.engine.edit(of: stack, reason: reason, edit) } catch let error
                as ComposeError
            {
                throw Failure("\(error)")
            }
            release.timeoutNanoseconds = timeout ?? release.timeoutNanoseconds
            release.variableUndo = undo
            let deployment = StackDeployment(release, files: .none, arguments)
            guard !isPlan else {
                try await deployment.plan(in: session)
                return
            }
            try await session.requireSettled(stack, since: releases)
            try await deployment.run(in: session)
        }
    }

    private func runTemplate(reason: String, edit: (inout PushSettings) throws -> Void) async throws {
        let application = try await Application(installedAs: stack, session, edit: edit)
        try await application.withDefinition { definition in
            let deployment = try await application.deployment(
                of: definition, as: .edit, reason: reason, arguments, session)
            if arguments.flag("plan") {
                try await deployment.plan(in: session)
            } else {
                try await application.run(deployment, session)
            }
        }
    }
}

extension Session {
    /// Waits for the end of a release that is under way, before a step that starts from its result.
    ///
    /// - Parameter arguments: with the options of `ConvergenceWait`.
    func awaitReleases(of stack: String, _ arguments: Arguments) async throws {
        let limit = try arguments.nanoseconds("timeout").map { Duration.nanoseconds($0) } ?? StackRelease.defaultTimeout
        try await engine.awaitReleases(of: stack, within: limit, on: SystemTime()) { line in
            if !arguments.flag("quiet") { console.line(line) }
        }
    }

    /// Prints `halfDeployedNote`, if the caller may read the stack's releases.
    func warnIfHalfDeployed(_ stack: String?) async {
        guard let stack, let note = try? await engine.releases(of: stack).halfDeployedNote else { return }
        console.warn(of: [note])
    }

    /// Makes sure that no release was under way while a step read the stack.
    ///
    /// - Parameter releases: from before the step has read anything else.
    /// - Throws: `EngineError` 412.
    func requireSettled(_ stack: String, since releases: [StackRelease]) async throws {
        guard releases.last?.isUnderWay != true,
            try await engine.releases(of: stack).last?.number == releases.last?.number
        else { throw EngineError.overtaken(in: stack) }
    }
}

extension PushSettings {
    /// Changes the override.
    mutating func editOverride(_ edit: (inout StackOverride) throws -> Void) throws {
        guard var edited = override else { throw Failure("\(stack.id) is a preview, which has no override") }
        do { try edit(&edited) } catch let error as ComposeError { throw Failure("\(error)") }
        override = edited
    }
}
