import APIClient
import Compose
import Model
import Platform
import Stacks

/// Brings an installed application to the newest version of its template.
enum AppUpgrade: Command {
    static let syntax = Syntax(
        path: ["app", "upgrade"], summary: "Show what the latest template of an application changes, and deploy it",
        positionals: [.init("STACK", "Name of the stack")],
        options: Application.options + [
            TemplateSourceOption.option, .flag("plan", "Only show the changes"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
        ] + ConvergenceWait.options,
        notes: [
            "The template is fetched from the source that it was installed from, with the latest builds of its images.",
            "Passwords, domains, labels, the override and the variables that you have set are preserved. If backups are on, the data is saved before an image changes.",
            "A release that fails is rolled back. 'clusterctl stack rollback --with-data' also restores the data.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        // Standard input can be read only once.
        guard arguments.value("env-file") != "-" else { return try await upgrade(arguments, session) }
        try await Retry.whileOvertaken { try await upgrade(arguments, session) }
    }

    private static func upgrade(_ arguments: Arguments, _ given: Session) async throws {
        var session = given
        // The plan and the deployment have the same warnings.
        session.console = session.console.withoutRepeatedWarnings
        if !arguments.flag("plan") { try await session.awaitReleases(of: arguments.positionals[0], arguments) }
        let former = try await Application(installedAs: arguments.positionals[0], session)
        let source = TemplateSourceOption(arguments: arguments, session: session, origin: former.origin)
        let template = try await source.newest(of: former.template.summary)
        let application = try Application(template, former.settings, arguments, after: former, session)
        let versions = [former.template, template].map { $0.summary.version ?? "unknown" }
        let step = versions[0] == versions[1] ? "" : ", from version \(versions[0]) to \(versions[1])"
        session.console.line(
            "The template \(template.summary.id) \(template == former.template ? "is the same" : "has changed" + step)")
        session.console.warn(of: application.project.warnings.filter { !former.project.warnings.contains($0) })
        let agreed = try await former.withDefinition { former.requests(of: $0.stack) }
        let builds = try await StackUpgradeCommand.checkRegistries(for: former.name, session)?.builds ?? [:]
        try await application.withDefinition { definition in
            var deployment = try await application.deployment(
                of: definition, reason: "upgrade to \(versions[1].prefix(40))", arguments, session)
            deployment.newerBuilds = builds
            let hasChanges = try await deployment.plan(in: session)
            let requests = application.requests(of: definition.stack).filter { !agreed.contains($0) }
            try await arguments.agree(to: requests, in: session)
            guard !arguments.flag("plan"), hasChanges || application.project.variables != former.project.variables
            else { return }
            if requests.isEmpty { try await arguments.confirm("Deploy these changes?", in: session) }
            deployment.isAgreed = true
            try await application.run(deployment, session)
        }
    }
}
