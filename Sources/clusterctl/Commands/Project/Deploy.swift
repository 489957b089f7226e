import APIClient
import Compose
import Glibc
import Model
import Platform
import Stacks

/// Deploys the project in the current directory. It is `stack deploy` with the defaults and checks of daily use.
enum Deploy: Command {
    static let syntax = Syntax(
        path: ["deploy"], summary: "Build what has changed in this directory's project, and deploy it",
        options: [
            ProjectStack.option, .flag("plan", "Show what would change, without changing anything"),
            .flag("build", "Build all images, also those whose sources have not changed"),
            .flag("allow-empty", "Deploy even if variables of the running stack lose their values"),
        ] + StackDeploy.syntax.options.filter { !["build", "bundle", "with-registry-auth"].contains($0.name) },
        notes: [
            "The stack is named after the 'name' in the Compose file, or after the directory.",
            "The release records the current git commit, with -dirty if files differ from it.",
            "The deployment stops if a variable that the running stack has is empty or unset here, as in a CI job that lacks a secret.",
        ],
        examples: [
            .init("clusterctl deploy", "Deploy the compose.yaml of this directory"),
            .init("clusterctl deploy --plan", "Show what that would build and change"),
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        var arguments = given
        arguments.positionals = given.values("stack")
        try await StackDeploy.retrying(arguments) {
            let settings = try await checkTarget(arguments, session)
            let definition = try await StackFileArguments.definition(arguments, session)
            if let record = settings?.stack { try await checkEnvironment(for: definition, record, session) }
            try await checkVariables(of: definition, arguments, session)
            var deployment = try await StackDeploy.deployment(
                of: definition, files: ProjectFiles.Choice(arguments, session), arguments, session)
            deployment.buildsChanged = true
            deployment.draft.checkout = try await checkout(of: definition.stack.projectDirectory)
            if arguments.flag("plan") {
                try await deployment.plan(in: session)
            } else {
                try await deployment.run(in: session)
            }
        }
    }

    /// Refuses a stack that has another source than these files and variables.
    ///
    /// - Returns: its settings; nil if the caller may not read them.
    private static func checkTarget(_ arguments: Arguments, _ session: Session) async throws -> PushSettings? {
        if !ProjectStack.hasComposeFile, Files.exists(".git"), !arguments.flag("compose-file"),
            (try? StackFileArguments.defaultName(arguments)) == nil
        {
            throw Failure(
                "this directory has no Compose file",
                hint: "Name one with --file, or deploy the repository with 'git push'. See 'clusterctl git --help'.")
        }
        let name = try await StackFileArguments.name(arguments, session)
        try StackFileArguments.checkName(name)
        let settings = try await session.settingsIfPermitted(of: name)
        let explicit = "'clusterctl stack deploy \(name)' deploys these files and variables to it anyway."
        if let original = try await original(of: name, settings, arguments, session) {
            throw Failure(
                "\(name) would get the variables and host names of \(original)",
                hint: "'clusterctl staging create' makes a copy with its own. \(explicit)")
        }
        if let release = try await session.engine.releases(of: name).basis,
            release.source != nil || release.template != nil
        {
            throw Failure(
                "\(name) is deployed from \(release.template == nil ? "git" : "a template")",
                hint: "\(release.redeployAdvice) to update it. \(explicit)")
        }
        return settings
    }

    /// The stack whose files and `.env` these are, if `name` is a copy or a second stack of the project.
    private static func original(
        of name: String, _ settings: PushSettings?, _ arguments: Arguments, _ session: Session
    ) async throws -> String? {
        // A staging stack gets neither.
        guard settings?.stack.staging == nil else { return nil }
        if let parent = settings?.stack.parent { return parent }
        guard arguments.flag("stack"), let own = try? StackFileArguments.defaultName(arguments).name, own != name
        else { return nil }
        return try await session.engine.services(inStack: own).isEmpty ? nil : own
    }

    /// Keeps production's values from reaching a staging stack through the environment, which takes precedence over stored variables.
    private static func checkEnvironment(for definition: StackDefinition, _ record: StackSettings, _ session: Session)
        async throws
    {
        guard let production = record.staging?.production else { return }
        var exported: [String: String] = [:]
        for name in definition.release(prunes: false).variableNames ?? []
        where !["HOME", "PWD", "USER"].contains(name) && !name.hasPrefix(bytes: "COMPOSE_") {
            let value = getenv(name).map { String(cString: $0) } ?? ""
            if !value.isEmpty, value != record.variables[name]?.value { exported[name] = value }
        }
        guard !exported.isEmpty else { return }
        // A deployer of staging may be unable to read production. Then no stored variable may be replaced.
        let theirs = try? await ProductionStack(production, session).values
        let names = exported.filter { name, value in theirs.map { $0[name] == value } ?? (record.variables[name] != nil)
        }
        guard !names.isEmpty else { return }
        throw Failure(
            "\(record.id) would get values from this shell that \(theirs == nil ? "may be" : "are") those of \(production): "
                + Terminal.harmless(names.keys.sorted().joined(separator: ", ")),
            hint: "Unset them. To use such a value, store it with 'clusterctl env --stack \(record.id) set'.")
    }

    private static func checkVariables(of definition: StackDefinition, _ arguments: Arguments, _ session: Session)
        async throws
    {
        guard !arguments.flag("allow-empty") else { return }
        let lost = try await session.engine.variablesLost(by: definition)
        guard !lost.isEmpty else { return }
        throw Failure(
            Terminal.harmless(
                "\(definition.stack.name) runs with variables that are empty or unset here: \(lost.joined(separator: ", "))"
            ),
            hint: "Nothing was deployed. Set them in the environment, or store them with 'clusterctl env set'. "
                + "If this is intended, use --allow-empty.")
    }

    /// See `StackRelease.checkout`. Nil outside a repository, and without git.
    static func checkout(of directory: String) async throws -> String? {
        let git = Git(loop: try EventLoop(name: "git"))
        defer { git.loop.stop() }
        let options = ["-C", directory, "--no-optional-locks"]
        guard let commit = try? await git.lines(options + ["rev-parse", "--verify", "--quiet", "HEAD"]).first else {
            return nil
        }
        let changes = try? await git.lines(options + ["status", "--porcelain", "--untracked-files=normal", "--", "."])
        return commit + (changes == [] ? "" : StackRelease.dirtySuffix)
    }
}
