import APIClient
import Compose
import Model
import Platform
import Stacks

/// Keeps the variables and secrets of a stack that do not belong in git.
enum StackEnv: Command {
    static let syntax = Syntax(
        path: ["stack", "env"], summary: "Set, unset, print or list the variables of a stack",
        positionals: [
            .init("ACTION", "set, unset (also rm), get or ls"),
            .init(
                "STACK",
                "Name of the stack, which need not exist yet (default from the Compose file in the current directory)",
                .optional),
            .init("NAME[=VALUE]", "Variable. To set one NAME without =VALUE, send the value on standard input", .any),
        ],
        options: [
            .flag(
                "secret",
                "With set: hide the value in lists. A stack without Compose files gets it as the file $NAME_FILE"),
            .flag(
                "as-variable",
                "With --secret: pass it to processes as an environment variable, and no service shows its value"),
            .value("env-file", "FILE", "With set: set all variables of a file such as .env, or - for standard input"),
            .flag("previews", "Use the variables of the stack's previews, which get only these"),
            .repeated("service", "NAME", "With set: give the variables to this service, through the stack's override"),
            .flag("apply", "Deploy the change at once, together with all pending ones. With set, NAME is optional"),
            .flag("plan", "Show what the release would change, without changing anything"),
            .flag("yes", short: "y", "Do not ask for confirmation"),
            .flag("no-release", "Only store the change. The next release applies it"),
        ],
        notes: [
            "Compose files read the variables as ${NAME}. In a stack without such files, all processes get them.",
            "For a stack from git or from a template, a change is a new release. Other stacks get it with --apply or their next deployment.",
            "ls shows a variable as pending until the tasks have it. A restart does not apply it.",
            "A variable is withheld if --apply had to leave out a service, such as a failed migration. Deploy the stack to complete it.",
            "The release changes only what the variables change. If it fails, the variables are restored. A variable that no service gets is reported.",
            "With --secret alone, 'service inspect' shows the value of ${NAME}. --as-variable hides it under environment, but not in a command or a label.",
            "get prints a value, even that of a secret.",
        ],
        examples: [
            .init("clusterctl stack env set shop MODE=fast", "Set a variable"),
            .init(
                "clusterctl stack env set shop MODE=fast --apply",
                "Set it, and give it to the tasks without the Compose files"),
            .init(
                "clusterctl stack env set shop --secret --as-variable DB_PASSWORD < password.txt",
                "Set a secret for ${DB_PASSWORD} under environment"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let action = arguments.positionals[0] == "rm" ? "unset" : arguments.positionals[0]
        var rest = arguments
        let namesStack = arguments.positionals.count > 1 && !arguments.positionals[1].contains(byte: "=")
        rest.positionals = namesStack ? [arguments.positionals[1]] : []
        let words = Array(arguments.positionals.dropFirst(namesStack ? 2 : 1))
        guard ["set", "unset", "get", "ls"].contains(action) else {
            throw arguments.usage("ACTION must be set, unset, get or ls, not '\(action)'")
        }
        guard
            words.isEmpty == (action == "ls")
                || action == "set" && ["env-file", "apply"].contains(where: arguments.flag)
        else {
            throw arguments.usage(words.isEmpty ? "missing argument NAME" : "ls takes no NAME")
        }
        guard arguments.flag("secret") || !arguments.flag("as-variable") else {
            throw arguments.usage("--as-variable needs --secret")
        }
        guard
            !arguments.flag("service")
                || action == "set" && !arguments.flag("previews") && !arguments.flag("no-release")
        else {
            throw arguments.usage("--service is for set, and not for --previews or --no-release")
        }
        if arguments.flag("apply"),
            ["get", "ls"].contains(action) || ["previews", "no-release"].contains(where: arguments.flag)
        {
            throw arguments.usage("--apply is for set and unset, and not for --previews or --no-release")
        }
        let stack = try StackFileArguments.naming(rest).positionals[0]
        try StackFileArguments.checkName(stack)
        let path: WritableKeyPath<StackSettings, [String: StackSettings.Variable]> =
            arguments.flag("previews") ? \.previewVariables : \.variables
        guard action != "ls" else {
            var settings = try await session.engine.settings(of: stack)
            if arguments.flag("previews") { settings.variableStatuses = nil }
            try session.show(listing(settings.stack[keyPath: path], settings.variableStatuses))
            return await warnOfPending(in: settings, session)
        }
        guard action != "get" else {
            let variables = try await session.engine.settings(of: stack).stack[keyPath: path]
            for name in words {
                guard let value = variables[name]?.value else {
                    throw Failure("the stack \(stack) has no variable \(name)")
                }
                session.console.line(session.console.isInteractive ? Terminal.harmlessLines(value) : value)
            }
            return
        }
        let values = action == "set" ? try valuesOfFile(arguments) + values(words, arguments) : []
        let change = VariableChange(
            stack: stack, values: values, removed: action == "unset" ? words : [],
            receivers: try await StackEdit.keys(of: arguments.values("service"), in: stack, session), path: path,
            releases: try await session.engine.releases(of: stack), arguments: arguments, session: session)
        try await change.run()
    }

    /// Names the variables whose changes the tasks do not have yet.
    static func warnOfPending(in settings: PushSettings, _ session: Session) async {
        var omissions = [Omission(pendingVariables: settings.pendingVariables, of: settings.stack.id)]
        let withheld = (settings.variableStatuses ?? [:]).filter { $0.value == .withheld }.keys.sorted()
        if !withheld.isEmpty, let release = try? await session.engine.releases(of: settings.stack.id).basis {
            omissions.append(Omission(withheldVariables: withheld, after: release))
        }
        session.console.warn(of: omissions.compactMap { $0?.description })
    }

    static func valuesOfFile(_ arguments: Arguments) throws -> [(String, String)] {
        guard let file = arguments.value("env-file") else { return [] }
        let bytes = try Upload(path: file).bytes(upTo: StackSettings.Limits.bytes)
        do { return try Project.variables(in: bytes, file: file).map { ($0.name, $0.value) } } catch {
            throw Failure("\(error)")
        }
    }

    private static func values(_ words: [String], _ arguments: Arguments) throws -> [(String, String)] {
        try words.map { word in
            let (name, value) = word.split(at: "=")
            if let value { return (name, value) }
            guard words.count == 1 else { throw arguments.usage("only one variable can be read from standard input") }
            // Room for a byte-order mark and a line end.
            return (name, try Upload.text(of: "-", upTo: StackSettings.Limits.valueBytes + 5))
        }
    }

    private static func listing(
        _ variables: [String: StackSettings.Variable], _ statuses: [String: VariableUse.Status]?
    ) -> Listing {
        Listing(
            ["NAME": "Name", "VALUE": "Value", "STATUS": "Status"],
            rows: variables.sorted { $0.key < $1.key }.map { name, variable in
                let object: [String: JSONValue] = [
                    "Name": .string(name), "Secret": .bool(variable.isSecret),
                    "Value": variable.isSecret ? .null : .string(variable.value),
                    "Status": statuses?[name].map { .string($0.rawValue) } ?? .null,
                ]
                return .init(
                    cells: [
                        name,
                        variable.isHidden
                            ? "(secret, as a variable)"
                            : variable.isSecret ? "(secret)" : Terminal.harmless(variable.value),
                        statuses?[name]?.rawValue ?? "",
                    ],
                    object: .object(object), id: name)
            })
    }
}
