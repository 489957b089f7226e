import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Makes a stack from a template.
enum AppInstall: Command {
    static let syntax = Syntax(
        path: ["app", "install"], summary: "Install an application from a template",
        positionals: [.init("TEMPLATE", "Template name, as 'clusterctl app search' lists it")],
        options: [
            .value("name", "STACK", "Name of the stack (default the template's name)"),
            .value(
                "domain", "HOST",
                "Host name of the application (default STACK below the domain of 'clusterctl git configure')"),
        ] + Application.options + [
            TemplateSourceOption.option, StackDeployment.unsupportedOption,
            .flag("plan", "Show the variables and what would be created, without changing anything"),
            .flag("yes", short: "y", "Allow the ports and the access to nodes that the template requires"),
        ] + ConvergenceWait.options,
        notes: [
            "Passwords and keys are generated, and stored as secret variables of the stack. 'clusterctl stack env' shows and changes them.",
            "The result is an ordinary stack. If its tasks do not start, correct the cause and run the same command again.",
        ],
        examples: [.init("clusterctl app install plausible --domain stats.example.com", "Install Plausible with HTTPS")]
    )

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let template = try await TemplateSourceOption(arguments: arguments, session: session).template(
            arguments.positionals[0])
        let name = arguments.value("name") ?? template.summary.id.replacing(".", with: "-")
        try StackFileArguments.checkName(name)
        let application = try Application(template, await session.engine.settings(of: name), arguments, session)
        try await checkIsNew(application, session)
        session.console.warn(of: application.project.warnings)
        try await application.withDefinition { definition in
            let deployment = try await application.deployment(
                of: definition, reason: "install \(template.summary.id)", arguments, session)
            if arguments.flag("plan") {
                try await deployment.plan(in: session)
                showSettings(of: application.project, session)
            }
            try await arguments.agree(to: application.requests(of: definition.stack), in: session)
            guard !arguments.flag("plan") else { return }
            try await application.run(deployment, session)
            conclude(application, definition.stack, session)
        }
    }

    /// An installation that has failed may be repeated. Data of an earlier one does not fit new passwords.
    private static func checkIsNew(_ application: Application, _ session: Session) async throws {
        let name = application.name
        let releases = try await session.engine.releases(of: name)
        guard !releases.areAttempts(toInstall: application.template) else { return }
        guard releases.isEmpty, try await session.engine.services(inStack: name).isEmpty else {
            throw Failure(
                "the stack \(name) exists",
                hint: "Use --name for another installation, or run 'clusterctl app upgrade \(name)'.")
        }
        let volumes = try await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"])
        guard !application.project.newSecrets.isEmpty,
            let left = volumes.first(where: { $0.labels?[StackLabel.name] == name })
        else { return }
        throw Failure(
            "the volume \(left.name) is left from an earlier stack \(name), and new passwords would not fit its data",
            hint:
                "Restore it with 'clusterctl backup restore --stack \(name)', or use --name, or remove the data "
                + "with 'clusterctl stack rm --volumes \(name)', or give the previous values of "
                + "\(application.project.newSecrets.joined(separator: ", ")) with --set.")
    }

    private static func showSettings(of project: TemplateProject, _ session: Session) {
        let secrets = project.variables.values.filter(\.isSecret).map(\.value)
        let rows = project.environment.merging(project.variables.mapValues(\.value)) { $1 }.sorted { $0.key < $1.key }
            .map { name, value in
                let isSecret = secrets.contains { value.cut(bytes: $0).after != nil }
                return Terminal.harmless("  \(name)=" + (isSecret ? "(secret)" : String(value.prefix(100))))
            }
        for address in project.addresses { session.console.line("+ route \(address)") }
        for line in rows.isEmpty ? [] : ["Variables, which --set changes:"] + rows { session.console.line(line) }
    }

    private static func conclude(_ application: Application, _ stack: Stack, _ session: Session) {
        let (project, console) = (application.project, session.console)
        let secrets = project.variables.filter(\.value.isSecret).keys.sorted()
        // The password of a person is more likely to be wanted than that of a database.
        let wanted = ["admin", "pass"].lazy.compactMap { word in
            secrets.first {
                $0.lowercased().cut(bytes: word).after != nil && $0.lowercased().cut(bytes: "pass").after != nil
            }
        }
        if let example = wanted.first ?? secrets.first {
            console.line("Its passwords and keys are \(secrets.joined(separator: ", ")).")
            console.line(
                "Run 'clusterctl stack env get \(application.name) \(example)' to see one, and 'clusterctl stack env ls \(application.name)' for the user names."
            )
        }
        if stack.services.contains(where: { $0.spec.labels?[Provider.Action.connect.label] != nil }) {
            console.line("Run 'clusterctl app connect \(application.name) STACK' to connect a stack to it.")
        }
        for address in project.addresses.reversed() { console.line(address) }
    }
}

extension [StackRelease] {
    /// Whether they are only installations of this template, none of which has completed.
    func areAttempts(toInstall template: AppTemplate) -> Bool {
        !isEmpty && lastComplete == nil && allSatisfy { $0.template == template.summary.id }
    }
}
