import APIClient
import Compose
import Glibc
import Model
import Platform
import Stacks

/// The options of all commands that read Compose files, and what these describe.
enum StackFileArguments {
    static let options: [Syntax.Option] = [
        .repeated(
            "compose-file", short: "c", "FILE",
            "Compose file, or - for standard input. Later files are merged over earlier ones "
                + "(default $COMPOSE_FILE or compose.yaml)"
        ).also("-f", "--file"),
        .repeated("env-file", "FILE", "Variables for the Compose files (default .env beside the first one)"),
        .repeated("profile", "NAME", "Also enable the services of this profile, * for all ($COMPOSE_PROFILES)"),
    ]

    static let bundleOption = Syntax.Option.value(
        "bundle", "FILE",
        "The whole project as a JSON object of paths and their content in Base64, or - for standard input. It can read no other file"
    )

    /// Calls `body` with the stack of the Compose files or of `--bundle`, and with the choice of the files that travel.
    static func withDefinition(
        _ arguments: Arguments, _ session: Session, _ body: (StackDefinition, ProjectFiles.Choice) async throws -> Void
    ) async throws {
        guard let path = arguments.value("bundle") else {
            return try await body(definition(arguments, session), ProjectFiles.Choice(arguments, session))
        }
        guard let name = arguments.positionals.first, !options.map(\.name).contains(where: arguments.flag) else {
            throw arguments.usage("--bundle needs STACK, and replaces the file options")
        }
        try checkName(name)
        let bundle = try ProjectBundle(json: Upload(path: path).bytes(upTo: ProjectBundle.Limits.bytes))
        let settings = try await session.engine.settings(of: name)
        try await TemporaryFolder.with {
            try await body(bundle.definition(in: $0, settings, variables: settings.stack.variables), .all)
        }
    }

    /// - Parameters:
    ///   - staging: the variables of a staging stack, which replace the project's env files; nil for other stacks.
    ///   - fallback: the variables that replace a missing `.env`; nil makes that an error.
    ///   - stored: finds a variable of the stack. The environment takes precedence over it.
    static func project(
        _ arguments: Arguments, name: String?, skipsEnvFiles: Bool = false, staging: [String: String]? = nil,
        fallback: [String: String]? = nil, stored: @escaping (String) -> String? = { _ in nil }
    ) throws -> (Project, ProjectSources) {
        let folder = try currentFolder()
        var request = Project.Request(files: arguments.values("compose-file"), name: name)
        request.environmentFiles = arguments.values("env-file")
        request.profiles = arguments.values("profile")
        if arguments.path == StackRun.syntax.path { request.service = arguments.positionals.last }
        var sources = ProjectSources(folder: folder) { name in
            // The cluster must not choose which files of this machine are read.
            let isLocal = name.hasPrefix(bytes: "COMPOSE_") || name == "HOME"
            return getenv(name).map { String(cString: $0) } ?? (isLocal ? nil : stored(name))
        } read: { path, limit in
            if path == "-" { return try Upload(path: "-").bytes(upTo: limit) }
            // A folder with this name is usually a virtual environment of Python.
            if path.hasSuffix("/.env"), Files.isDirectory(path) { return nil }
            return Files.exists(path) ? try Files.read(path, limit: limit) : nil
        }
        sources.storedVariable = stored
        sources.variablesInPlaceOf = { ProjectSources.isLocalEnvFile($0) ? fallback : nil }
        if let staging {
            request.isStaging = true
            request.ignoresEnvFiles = true
            sources.variablesInPlaceOf = { _ in staging }
        }
        if skipsEnvFiles { sources.variablesInPlaceOf = { _ in [:] } }
        do { return (try Project(request, from: sources), sources) } catch { throw Failure("\(error)") }
    }

    static let stackName = Syntax.Positional(
        "STACK",
        "Name of the stack, the prefix of its service names (default the 'name' in the file, or its directory)",
        .optional)

    /// The first argument of commands that read no Compose files.
    static let optionalName = Syntax.Positional(
        "STACK", "Name of the stack (default from the Compose file in the current directory)", .optional)

    /// The arguments with the name of this folder's stack, if they name none.
    static func naming(_ given: Arguments) throws -> Arguments {
        guard given.positionals.isEmpty else { return given }
        var arguments = given
        do { arguments.positionals = [try defaultName(Arguments(path: [])).name] } catch {
            // A repository that is pushed needs no Compose file.
            guard Files.exists(".git"), !PushedProject.composeFiles.contains(where: Files.exists) else {
                throw given.usage(
                    "missing argument STACK, and no name can be derived from the current directory: \(error)")
            }
            arguments.positionals = [name(ofFolder: try currentFolder())]
        }
        return arguments
    }

    /// The stack that the files and its override describe, under the name that the command line gives it.
    static func definition(_ arguments: Arguments, _ session: Session) async throws -> StackDefinition {
        let name = try await name(arguments, session)
        try checkName(name)
        let settings = try await session.settingsIfPermitted(of: name)
        let variables = settings?.stack.variables ?? [:]
        var used: Set<String> = []
        // Others may have set them, and they take precedence over `.env`.
        defer {
            if !used.isEmpty {
                session.console.warn(
                    "Using variables of 'clusterctl stack env': \(used.sorted().joined(separator: ", "))")
            }
        }
        let staging = settings?.stack.staging.map { _ in variables.mapValues(\.value) }
        // Only `deploy` notices the variables of the missing file that are not stored.
        let fallback = arguments.path == Deploy.syntax.path && !variables.isEmpty ? variables.mapValues(\.value) : nil
        let (project, found) = try project(arguments, name: name, staging: staging, fallback: fallback) { variable in
            if variables[variable] != nil { used.insert(variable) }
            return variables[variable]?.value
        }
        var sources = found
        let replaced = Set(project.inputs?.replacedFiles ?? []).sorted().compactMap { $0.split(byte: "/").last }
        for file in replaced { session.console.warn("The variables of \(name) take the place of \(file)") }
        // No Compose file has asked to show the secrets that take the place of an env file.
        sources.hiddenValues = variables.values.filter { $0.isHidden || $0.isSecret && !replaced.isEmpty }.map(\.value)
        if arguments.flag("prune"), let file = project.emptyFiles.first {
            throw Failure(
                "\(file) is empty, and --prune would remove the services that it had",
                hint: "Restore the file, or leave it out. Run 'clusterctl stack rm \(name)' to remove the whole stack.")
        }
        guard !project.services.isEmpty else {
            throw Failure(
                "the Compose files have no services, or only those of profiles that are off",
                hint: "Run 'clusterctl stack rm \(name)' to remove the whole stack.")
        }
        do { return try StackDefinition(name, of: project, from: sources, settings: settings) } catch {
            throw Failure("\(error)")
        }
    }

    /// The name that the command line gives the stack, or else that of the project.
    static func name(_ arguments: Arguments, _ session: Session) async throws -> String {
        if let name = arguments.positionals.first { return name }
        let (name, former) = try defaultName(arguments)
        guard let former, former != name else { return name }
        // Under another name, the stack would start with empty volumes.
        let state = try await StackState.load(session.engine)
        guard state.services(of: name).isEmpty, !state.services(of: former).isEmpty else { return name }
        throw Failure(
            "COMPOSE_PROJECT_NAME in the env file names a new stack \(name), but a stack \(former) exists",
            hint: "Give the name as an argument: \(former) to update that stack, or \(name) to create another one.")
    }

    /// The name that 'docker compose' gives the project.
    ///
    /// - Returns: the name and, if it comes from an env file, the name without that file, which earlier releases used.
    static func defaultName(_ arguments: Arguments) throws -> (name: String, former: String?) {
        guard !arguments.values("compose-file").contains("-") else {
            throw UsageError("a stack from standard input needs a name")
        }
        let variable = "COMPOSE_PROJECT_NAME"
        if let name = getenv(variable).map({ String(cString: $0) }), !name.isEmpty { return (name, nil) }
        let project = try projectForName(arguments)
        let own = project.name ?? name(ofFolder: project.folder)
        guard let name = project.variables[variable], !name.isEmpty else { return (own, nil) }
        return (name, own)
    }

    /// The project may need variables of its stack, which are found by its name. Any values do, unless the name depends on them.
    static func projectForName(_ arguments: Arguments) throws -> Project {
        do { return try project(arguments, name: nil).0 } catch {
            let trials = ["1", "2"].compactMap { value in
                try? project(arguments, name: nil, skipsEnvFiles: true) { _ in value }.0
            }
            guard trials.count == 2, trials[0].name == trials[1].name else { throw error }
            return trials[0]
        }
    }

    private static func name(ofFolder path: String) -> String {
        let folder =
            (Files.resolved(path) ?? path).split(byte: "/").last.map { $0.lowercased() } ?? ""
        let plain = folder.utf8.filter {
            $0.isDigit || $0.isLowercaseLetter || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_")
        }
        return String(decoding: plain.drop { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_") }, as: UTF8.self)
    }

    /// Checks a stack's name, with which the names of its services begin.
    static func checkName(_ name: String) throws(UsageError) {
        guard Stack.isName(name) else {
            throw UsageError("a stack's name can have up to 62 letters, digits, '-' and '_', not '\(name)'")
        }
    }

    private static func currentFolder() throws(Failure) -> String {
        guard let path = getcwd(nil, 0) else { throw Failure("cannot determine the current directory") }
        defer { free(path) }
        return String(cString: path)
    }
}

extension Session {
    /// The settings of a stack; nil if the caller may not deploy it. Such a caller can still see plans.
    func settingsIfPermitted(of stack: String) async throws -> PushSettings? {
        do { return try await engine.settings(of: stack) } catch let error as EngineError where error.status == 403 {
            return nil
        }
    }
}
