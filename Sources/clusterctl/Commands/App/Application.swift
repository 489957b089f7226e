import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// A template with the variables of one stack. Installations, upgrades and changes of variables all deploy it in the same way.
struct Application {
    /// The options by which a user changes the template's settings.
    static let options: [Syntax.Option] = [
        .repeated("set", "NAME=VALUE", "Variable of the template, or of its .env"),
        .value("env-file", "FILE", "Set all variables of a file such as .env, or - for standard input"),
        .repeated(
            "label", "[SERVICE:]KEY=VALUE",
            "Label for one service or for all, such as martlet.image.update=patch. An empty VALUE removes it"),
    ]

    let template: AppTemplate
    let settings: PushSettings
    let project: TemplateProject
    /// See `ReleaseSpec.templateOrigin`.
    var origin: String?

    /// The variables as the managers have them.
    private var storedVariables: [String: StackSettings.Variable]
    /// The stack's releases from before its settings were read; nil for an installation.
    private var releases: [StackRelease]?

    var name: String { settings.stack.id }

    /// - Parameters:
    ///   - arguments: with `options`, and perhaps `--domain`.
    ///   - former: the application that it replaces.
    ///   - copied: variables of another stack, which take the place of the stored ones.
    init(
        _ template: AppTemplate, _ settings: PushSettings, _ arguments: Arguments, after former: Application? = nil,
        copying copied: [String: StackSettings.Variable]? = nil, _ session: Session
    ) throws {
        let variables = copied ?? settings.stack.variables
        let given = try Self.variables(arguments, over: variables)
        var choices = TemplateProject.Choices(
            stack: settings.stack.id, variables: variables.merging(given) { $1 }, at: session.now)
        choices.domain = arguments.value("domain")?.lowercased()
        choices.defaultDomain = settings.cluster.host(of: settings.stack.id)
        if let listeners = settings.listeners { choices.httpsPort = listeners.httpsPort }
        choices.formerEnvironment = former?.project.environment ?? [:]
        do { project = try TemplateProject(template, choices) } catch {
            throw Failure(
                "\(template.summary.id): \(Terminal.harmless("\(error)"))",
                hint: error.missing == nil
                    ? nil : "Give it with --domain. To try it without DNS, use a name that ends with .test.")
        }
        self.template = template
        storedVariables = settings.stack.variables
        self.settings = settings
        releases = former?.releases
        origin = TemplateSourceOption.origin(arguments) ?? former?.origin
        let unknown = given.keys.filter { [project] name in
            !project.names.contains(name) && name != TemplateProject.labelsVariable
                && template.compose.cut(bytes: name).after == nil
        }
        session.console.warn(
            of: unknown.sorted().map {
                "the template has no variable \($0). Only services that read all of .env get it"
            })
    }

    /// The application that a stack runs.
    ///
    /// - Parameter edit: changes its variables or its override.
    init(installedAs stack: String, _ session: Session, edit: (inout PushSettings) throws -> Void = { _ in })
        async throws
    {
        try StackFileArguments.checkName(stack)
        let releases = try await session.engine.releases(of: stack)
        guard let release = releases.basis,
            case let spec = try await session.engine.spec(of: release),
            var template = spec.template
        else {
            throw Failure(
                releases.isEmpty ? "there is no stack \(stack)" : "the stack \(stack) was not deployed from a template",
                hint: "Run 'clusterctl stack ls' to list the stacks.")
        }
        if template.compose.isEmpty { template = try await session.engine.source(of: release)?.template ?? template }
        var settings = try await session.engine.settings(of: stack)
        let stored = settings.stack.variables
        try edit(&settings)
        try self.init(template, settings, Arguments(path: []), session)
        storedVariables = stored
        self.releases = releases
        origin = spec.templateOrigin
    }

    /// Calls `body` with the definition of the stack, while its files exist.
    ///
    /// - Throws: `Failure` if the template does not allow the value of a variable.
    func withDefinition<Value>(_ body: (StackDefinition) async throws -> Value) async throws -> Value {
        guard project.invalidValues.isEmpty else { throw Failure(project.invalidValues.joined(separator: "\n")) }
        // A setting in `.env` may have the name of the variable that it is made from.
        let variables = project.variables.filter { project.environment[$0.key] ?? $0.value.value == $0.value.value }
        var settings = settings
        settings.stack.variables = project.variables
        return try await TemporaryFolder.with { folder in
            var definition = try ProjectBundle(project).definition(
                in: folder, settings, variables: variables)
            definition.noteUse(of: project.names.union([TemplateProject.labelsVariable]))
            return try await body(definition)
        }
    }

    /// What its services ask for beyond their stack.
    func requests(of stack: Stack) -> [String] {
        TemplateReach.requests(of: stack, chosen: project.labels, isBuiltIn: template.summary.isBuiltIn == true)
    }

    /// The deployment of its definition. It keeps what users have changed by hand.
    ///
    /// - Parameter arguments: with the options of `ConvergenceWait`.
    func deployment(
        of definition: StackDefinition, as step: ReleaseSpec.Step = .upgrade, reason: String, _ arguments: Arguments,
        _ session: Session
    )
        async throws -> StackDeployment
    {
        var release = definition.release(prunes: true)
        release.template = template
        release.sourceContent?.template = template
        release.templateOrigin = origin
        release.reason = reason
        release.continue(as: step, after: try await session.engine.releases(of: name))
        release.timeoutNanoseconds = try arguments.nanoseconds("timeout") ?? release.timeoutNanoseconds
        // A token may lack the right to ask.
        if (try? await session.backups())?.settings?.isEnabled == true { release.stack.savesData = true }
        var deployment = StackDeployment(release, files: .all, arguments)
        deployment.buildsOnWorker = true
        deployment.logins = settings.stack.logins ?? [:]
        return deployment
    }

    /// Stores the variables, and runs a deployment. A password is stored before any data depends on it.
    ///
    /// - Throws: `EngineError` 412 if the stack has been changed since this application was read.
    func run(_ given: StackDeployment, _ session: Session) async throws {
        let newest = try await session.engine.releases(of: name).last
        let (former, wanted) = (storedVariables, project.variables)
        let conflict = EngineError.overtaken(in: name)
        if let releases { try await session.requireSettled(name, since: releases) }
        try await session.engine.editSettings(of: name) { stored in
            guard stored.variables == former else { throw conflict }
            stored.variables = wanted
        }
        do {
            var deployment = given
            if given.draft.keepsChanges == true {
                deployment.draft.variableUndo = VariableUndo(from: former, to: wanted)
            }
            if let releases {
                let present = try await session.engine.settings(of: name)
                guard present.stack.variables == wanted else { throw conflict }
                deployment.draft.basis = ReleaseSpec.Basis(present.stack, newest: releases.last)
            }
            try await deployment.run(in: session)
        } catch {
            if let kept = await variables(after: error, since: newest, session) {
                _ = try? await session.engine.editSettings(of: name) {
                    if $0.variables == wanted { $0.variables = kept }
                }
            }
            throw error
        }
    }

    /// The variables to return to after a deployment has failed; nil if services may have the new ones.
    private func variables(after error: any Error, since former: StackRelease?, _ session: Session) async -> [String:
        StackSettings.Variable]?
    {
        if (error as? EngineError)?.status == 412 { return storedVariables }
        guard let releases = try? await session.engine.releases(of: name) else { return nil }
        // Without a release, nothing has got the new values.
        guard let made = releases.first(where: { $0.number > former?.number ?? 0 }) else { return storedVariables }
        guard made.state == .failed, made.successor != nil else { return nil }
        // It was rolled back, but data may depend on a new password by now.
        return storedVariables.merging(project.variables.filter(\.value.isSecret)) { stored, _ in stored }
    }

    private static func variables(_ arguments: Arguments, over stored: [String: StackSettings.Variable]) throws
        -> [String: StackSettings.Variable]
    {
        var result: [String: StackSettings.Variable] = [:]
        for (name, value) in try StackEnv.valuesOfFile(arguments) + (arguments.pairs("set") ?? [:]).map({ ($0, $1) }) {
            var variable = value.isEmpty ? nil : stored[name].flatMap { $0.isSecret ? $0 : nil }
            variable?.value = value
            result[name] = variable ?? TemplateProject.variable(name, value)
        }
        guard arguments.flag("label") else { return result }
        var lines = stored[TemplateProject.labelsVariable]?.value.lines.map(String.init) ?? []
        for label in arguments.values("label") {
            let (key, value) = label.cut(byte: "=")
            lines.removeAll { $0.cut(byte: "=").before == key }
            if value?.isEmpty != true { lines.append(label) }
        }
        result[TemplateProject.labelsVariable] = .init(lines.joined(separator: "\n"), isSecret: false)
        return result
    }
}

extension Arguments {
    /// Lists what a template asks for, and asks the user unless the command only plans.
    func agree(to requests: [String], in session: Session) async throws {
        guard !requests.isEmpty else { return }
        session.console.line("The template needs your agreement:")
        for request in requests { session.console.line("  ! " + request) }
        if !flag("plan") { try await confirm("Allow this?", in: session) }
    }
}
