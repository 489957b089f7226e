import APIClient
import Glibc
import Model
import Platform
import Stacks

/// Deploys a commit. Managers run it for each push.
enum GitDeploy: Command {
    /// The options by which the same commit gives other images.
    static let freshOptions: [Syntax.Option] = [
        .flag("no-cache", "Run every step of the builds again"),
        .flag("pull", "Check the registries for newer base images, and for newer images of all tags"),
    ]

    static let syntax = Syntax(
        path: ["git", "deploy"], summary: "Deploy a commit of this git repository, as a push would",
        positionals: [
            .init("STACK", "Name of the stack"), .init("COMMIT", "Commit to deploy (default HEAD)", .optional),
        ],
        options: [
            .value("branch", "NAME", "Branch to record in the release"),
            .value("reason", "TEXT", "Action to record in the release (default push)"),
            .flag("running", "Deploy the commit that the stack runs, as a manager does for 'clusterctl stack rebuild'"),
            .flag(
                "restore-variables",
                "With --running: after a failure, revert the change of variables that a manager writes to standard input"
            ),
            .flag("preview", "With --branch: deploy the commit as the preview of that branch"),
            .flag("hook", "Read the branches of a push from standard input, as git's pre-receive hook"),
            Hazards.option,
        ] + freshOptions, notes: ["Only committed files are used, and only the variables of 'clusterctl stack env'."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = arguments.positionals[0]
        try StackFileArguments.checkName(stack)
        var deployment = CommitDeployment(git: Git(loop: try EventLoop(name: "git")), session: session)
        deployment.reason = arguments.value("reason") ?? deployment.reason
        (deployment.usesCache, deployment.pulls) = (!arguments.flag("no-cache"), arguments.flag("pull"))
        deployment.keepsChanges = arguments.flag("running")
        for name in ["yes", "hook", "reason"] { deployment.arguments.values[name] = arguments.values[name] }
        if arguments.flag("hook") {
            if PushHook.options.contains("yes") { deployment.arguments.values["yes"] = [""] }
            let updates = try Upload(path: "-").bytes(upTo: 1 << 20)
            return try await PushHook(stack: stack, deployment: deployment).run(
                String(decoding: updates, as: UTF8.self))
        }
        let settings = try await session.engine.settings(of: stack).stack
        guard settings.preview == nil else {
            throw Failure("\(stack) is a preview", hint: "Push its branch to deploy it.")
        }
        if arguments.flag("running") {
            guard arguments.flag("restore-variables") else {
                return try await deployRunningCommit(of: stack, deployment)
            }
            let input = try Upload(path: "-").bytes(upTo: 2 * StackSettings.Limits.bytes)
            return try await deploy(variables: try JSON.decode(VariableUndo.self, from: input), of: stack, deployment)
        }
        let name = arguments.positionals.dropFirst().first ?? "HEAD"
        guard let commit = await deployment.git.commit(name) else {
            throw Failure("there is no commit \(name) here", hint: "Run the command in a git repository.")
        }
        let source = StackRelease.Source(commit: commit, branch: arguments.value("branch"))
        guard arguments.flag("preview") else { return try await deployment.run(as: stack) { _, _ in source } }
        guard let branch = source.branch, settings.previewSeconds != nil else {
            throw arguments.usage("--preview needs --branch, and a stack with 'clusterctl stack configure --previews'")
        }
        try await deployment.withPreview(of: branch, in: settings) {
            try await deployment.run(as: $0) { _, _ in source }
        }
    }

    /// Deploys changed variables. The client that has stored them may be gone when a build or the release fails.
    private static func deploy(variables undo: VariableUndo, of stack: String, _ given: CommitDeployment) async throws {
        var deployment = given
        deployment.variableUndo = undo
        let engine = deployment.session.engine
        let newest = try await engine.releases(of: stack).last?.number
        do { try await deployRunningCommit(of: stack, deployment) } catch {
            if let releases = try? await engine.releases(of: stack), releases.last?.number == newest {
                _ = try? await engine.editSettings(of: stack) { undo.apply(to: &$0.variables, wasReleased: false) }
            }
            throw error
        }
    }

    private static func deployRunningCommit(of stack: String, _ deployment: CommitDeployment) async throws {
        try await deployment.run(as: stack) { _, _ in
            guard let source = try await deployment.session.engine.runningCommit(of: stack) else {
                throw Failure("the stack \(stack) was not deployed from git")
            }
            guard await deployment.git.commit(source.commit) != nil else {
                throw Failure(
                    "no manager that is up has the commit \(source.commit.prefix(8))",
                    hint:
                        "If its push still runs, try again afterwards. Otherwise push it again, or start the manager that it was pushed to."
                )
            }
            return source
        }
    }
}
