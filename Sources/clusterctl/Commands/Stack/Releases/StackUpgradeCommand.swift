import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Gives a stack the newer builds of its images.
enum StackUpgradeCommand: Command {
    static let syntax = Syntax(
        path: ["stack", "upgrade"], summary: "Deploy the latest builds of a stack's images, without its Compose files",
        positionals: [StackFileArguments.optionalName],
        options: [
            .flag("plan", "Show the newer builds, without changing anything"),
            .flag("yes", short: "y", "Continue if the data cannot be saved first"),
        ] + ConvergenceWait.options,
        notes: [
            "Each service keeps its tag, such as latest or 17, and all other settings.",
            "The data is saved first. If the release fails, the stack rolls back to its previous images.",
            "'clusterctl stack rollback --with-data' also restores the data.",
        ],
        examples: [.init("clusterctl stack upgrade wiki", "Update the images of a stack")])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let stack = arguments.positionals[0]
        try await Retry.whileOvertaken { try await upgrade(stack, arguments, session) }
    }

    private static func upgrade(_ stack: String, _ arguments: Arguments, _ session: Session) async throws {
        if !arguments.flag("plan") { try await session.awaitReleases(of: stack, arguments) }
        await session.warnIfHalfDeployed(stack)
        guard let upgrade = try await checkRegistries(for: stack, session) else {
            throw StackServiceNames.missing(stack)
        }
        guard !upgrade.builds.isEmpty else {
            guard upgrade.problems.isEmpty else {
                throw Failure("no newer build was found, but not all images could be checked")
            }
            await warnOfOmissions(in: upgrade, session)
            return session.console.line("The registries have no newer build for \(stack)")
        }
        try await session.engine.checkOneTimeServices(in: stack, getting: upgrade.builds)
        var release = upgrade.release
        let check = try await StackCheck.passed(by: release, session.engine) { try release.changes(from: $0) }
        let changes = StackChangesView.namingImages(check.changes, of: release)
        for line in StackChangesView.lines(changes, prunes: false) { session.console.line(Terminal.harmless(line)) }
        if let reason = upgrade.unsaved {
            session.console.line(Hazards.mark + Terminal.harmless("the data cannot be saved first: \(reason)"))
        }
        guard !arguments.flag("plan") else {
            session.console.warn(of: StackChangesView.warnings(in: try await check.plans()))
            return await warnOfOmissions(in: upgrade, session)
        }
        if upgrade.unsaved != nil {
            try await arguments.confirm("A newer build may change the data irreversibly. Continue?", in: session)
        }
        if try await session.engine.releases(of: stack).isEmpty {
            // A failure needs a release to return to.
            try await send(
                try await plan(of: stack, query: [("asRunning", "1")], session).release, Arguments(path: []), session)
            release = try await plan(of: stack, query: [], session).release
        }
        release.timeoutNanoseconds = try arguments.nanoseconds("timeout") ?? release.timeoutNanoseconds
        try await send(release, arguments, session)
        await warnOfOmissions(in: upgrade, session)
    }

    private static func warnOfOmissions(in upgrade: StackUpgrade, _ session: Session) async {
        var stack = upgrade.release.stack
        let pending = (try? await session.engine.settings(of: stack.name))?.pendingVariables ?? []
        stack.omissions = upgrade.omissions(pendingVariables: pending)
        stack.omissions += await OutdatedVolumes.omissions(of: stack, session.engine)
        session.console.warn(of: stack.omissionWarnings)
    }

    /// Has the leader ask the registries, and warns of those that have not answered. Nil if the stack has no services.
    static func checkRegistries(for stack: String, _ session: Session) async throws -> StackUpgrade? {
        do {
            let upgrade = try await session.showing("checking the registries") {
                try await plan(of: stack, query: [], session)
            }
            session.console.warn(of: Set(upgrade.problems).sorted())
            return upgrade
        } catch let error as EngineError where error.isNotFound { return nil }
    }

    static func plan(of stack: String, query: [(String, String?)], _ session: Session) async throws
        -> StackUpgrade
    {
        try await session.engine.fetch(
            StackUpgrade.self, ["cluster", "stacks", stack, "upgrade", "plan"], query: query, method: .post)
    }

    private static func send(_ release: ReleaseSpec, _ arguments: Arguments, _ session: Session) async throws {
        let progress = try await session.engine.fetch(
            ReleaseProgress.self, EngineClient.releases(of: release.stack.name), method: .post, json: release)
        try await ReleaseFollower(arguments, session).follow(progress)
    }
}
