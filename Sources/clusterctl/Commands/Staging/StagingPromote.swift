import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Deploys the images that a staging stack runs to production.
enum StagingPromote: Command {
    static let syntax = Syntax(
        path: ["staging", "promote"], summary: "Deploy exactly the images that a staging stack runs to production",
        positionals: [StagingStack.positional],
        options: [
            .value("commit", "ID", "Refuse unless the staging stack runs this commit, without uncommitted changes"),
            .repeated("skip", "SERVICE", "Leave the image of this service as it is"),
            .repeated(
                "ignore-variable", "NAMES",
                "Accept that the build has used other values of these variables, separated by commas"),
            .flag("plan", "Show what would change, without changing anything"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
        ] + ConvergenceWait.options,
        notes: [
            "Nothing is built, and only images change. Production keeps its own variables and settings. A failure is rolled back.",
            "It refuses an image that was built with a variable which has another value in production.",
        ],
        examples: [.init("clusterctl staging promote", "Show the plan for this directory's stack, and ask")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = try await StagingStack(arguments, session)
        if !arguments.flag("plan") { try await session.awaitReleases(of: stack.staging.production, arguments) }
        let production = try await ProductionStack(stack.staging.production, session)
        let (tested, services) = try await running(stack)
        if let commit = arguments.value("commit"), commit != tested.source?.commit ?? tested.checkout {
            throw Failure(
                "\(stack.name) does not run the commit \(commit)",
                hint: "Give all 40 digits. 'clusterctl stack releases \(stack.name)' shows what it runs.")
        }
        let skipped = try await StackEdit.keys(of: arguments.values("skip"), in: production.name, session)
        let promotion = try Promotion(
            from: services.map(\.spec), to: production.services.map(\.spec), skipping: Set(skipped))
        let ignored = arguments.values("ignore-variable").flatMap { $0.split(byte: ",") }.map(String.init)
        try promotion.checkBuilds(against: production.values, ignoring: Set(ignored))
        session.console.warn(of: [production.basis.releases.halfDeployedNote].compactMap(\.self) + promotion.notes)
        var release = try await release(of: promotion, from: tested, to: production, session)
        release.timeoutNanoseconds = try arguments.nanoseconds("timeout") ?? release.timeoutNanoseconds
        let promoted = promotion.digests.filter { name, digest in
            production.services.byName[name]?.spec.pinnedImage.digest != digest
        }
        guard !promoted.isEmpty else {
            return session.console.line("\(production.name) runs the images of \(stack.name) already")
        }
        try await session.engine.checkOneTimeServices(in: production.name, getting: promoted)
        for name in release.spared where promoted[name] != nil {
            throw Failure(
                "\(name) is stopped, and would keep its image", hint: "Start it, or leave it out with --skip.")
        }
        let check = try await StackCheck.passed(by: release, session.engine) { try release.changes(from: $0) }
        // The managers' plans of tasks would look the images up by name, and miss the new digests.
        var changes = StackChangesView.namingImages(check.changes, of: release)
        for index in changes.services.indices {
            changes.services[index].differences.removeAll { $0.path.hasPrefix(bytes: "Labels.martlet.stack.") }
        }
        for line in StackChangesView.lines(changes, prunes: false) { session.console.line(Terminal.harmless(line)) }
        for hazard in await session.engine.hazards(of: release, over: production.services) {
            session.console.line(Hazards.mark + hazard)
        }
        await StackEnv.warnOfPending(in: production.settings, session)
        guard !arguments.flag("plan") else { return }
        try await arguments.confirm("Deploy these images to \(production.name)?", in: session)
        let progress = try await session.engine.fetch(
            ReleaseProgress.self, EngineClient.releases(of: production.name), method: .post, json: release)
        try await ReleaseFollower(arguments, session).follow(progress)
    }

    /// The release and the services of a staging stack whose last deployment has worked.
    private static func running(_ stack: StagingStack) async throws -> (StackRelease, [Service]) {
        let engine = stack.session.engine
        let releases = try await engine.releases(of: stack.name)
        let services = try await engine.services(inStack: stack.name)
        guard let release = releases.last, release.state == .done, releases.unfinished.isEmpty, !services.isEmpty,
            !stack.staging.isRefreshing
        else {
            throw Failure(
                "the last deployment or refresh of \(stack.name) has not succeeded, so nothing was promoted",
                hint: "Run 'clusterctl stack releases \(stack.name)' to see its state.")
        }
        try await stack.session.requireSettled(stack.name, since: releases)
        return (release, services)
    }

    private static func release(
        of promotion: Promotion, from tested: StackRelease, to production: ProductionStack, _ session: Session
    ) async throws -> ReleaseSpec {
        var state = try await StackState.load(session.engine)
        state.tasks = try await session.engine.taskHistory(of: production.services)
        var release = try ReleaseSpec(asRunning: production.name, after: production.basis, takesAll: false, in: state)
        promotion.apply(to: &release, over: production.services)
        release.checkout = tested.checkout
        release.reason = "\(Promotion.reason) \(tested.stack) \(tested.number)"
        // The leader refuses it if production changes after the user has seen the plan.
        release.basis = ReleaseSpec.Basis(production.settings.stack, newest: production.basis.releases.last)
        release.stack.rollsBack = true
        release.logins = await session.logins(for: release.stack)
        release.use(logins: production.settings.stack.logins ?? [:])
        guard promotion.hasBuilds else { return release }
        guard let previous = release.source else {
            release.checkout = tested.source?.commit ?? tested.checkout
            return release
        }
        // A change of its variables builds the recorded commit again, which must not bring the previous code back.
        guard let commit = tested.source?.commit else {
            throw Failure(
                "\(production.name) is deployed from git, and \(tested.stack) from local files",
                hint: "Push the commit to \(tested.stack), and promote again.")
        }
        release.source = .init(commit: commit, branch: previous.branch)
        return release
    }
}
