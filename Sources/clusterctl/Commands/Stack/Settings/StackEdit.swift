import APIClient
import Compose
import Glibc
import Model
import Platform
import Stacks

/// Changes the override of a stack.
enum StackEdit: Command {
    static let syntax = Syntax(
        path: ["stack", "edit"],
        summary: "Change a stack with a Compose override file, which survives deployments and upgrades",
        positionals: [StackFileArguments.optionalName],
        options: [
            .value(
                "file", short: "f", "FILE",
                "Replace the override file with this file, or - for standard input (default open $EDITOR)"),
            .flag("print", "Print the override file"),
            .value("service", "NAME", "The service whose settings to change, as named in the Compose files"),
            .value("image", "IMAGE", "Set the service's image, until the stack's source changes it"),
            .repeated("label", "KEY=VALUE", "Set a label of the service"),
            .repeated("set", "SETTING=VALUE", "Set a Compose setting of the service, such as deploy.replicas=3"),
            .repeated("reset", "SETTING", "Remove a setting that the source has, such as environment.DEBUG"),
            .repeated(
                "unset", "SETTING", "Remove a value that a command has set, as 'clusterctl stack settings' names it"),
            .flag("plan", "Show what would change, without changing anything"), Hazards.option,
        ] + ConvergenceWait.options,
        notes: [
            "The override is merged over the files, the commit or the template. The change is a release, which is rolled back if it fails.",
            "Values from --service, 'stack env set --service' and the dashboard take precedence over the file, and stay when it is replaced. An empty file clears them too.",
            "The override cannot read files. Its variables are those of 'clusterctl stack env'.",
        ],
        examples: [
            .init("clusterctl stack edit wiki", "Edit the override, see the plan, and deploy it"),
            .init("clusterctl stack edit wiki --file mail.yaml", "Replace the override with a file"),
            .init(
                "clusterctl stack edit wiki --service web --set deploy.resources.limits.memory=512m", "Set one value"),
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let arguments = try StackFileArguments.naming(given)
        let stack = arguments.positionals[0]
        try StackFileArguments.checkName(stack)
        let setsValues = ["image", "label", "set", "reset", "unset"].contains(where: arguments.flag)
        guard setsValues == arguments.flag("service"),
            [setsValues, arguments.flag("file"), arguments.flag("print")].count(where: \.self) < 2
        else {
            throw arguments.usage(
                "give one of --file, --print, and --service with --image, --label, --set, --reset or --unset")
        }
        let revision = StackRevision(stack: stack, arguments: arguments, session: session)
        if let service = try await keys(of: arguments.values("service"), in: stack, session).first {
            let values = try values(in: arguments)
            return try await revision.run(reason: "edit") { settings in
                for key in arguments.values("unset") {
                    try settings.editOverride { try unset(key, of: service, in: &$0) }
                }
                for key in arguments.values("reset") {
                    try settings.editOverride { try $0.reset(StackOverride.path(of: key), of: service) }
                }
                for (path, value) in values {
                    try settings.editOverride {
                        try $0.set(path, of: service, to: value.replacing("$", with: "$$"))
                    }
                }
            }
        }
        if let file = arguments.value("file") {
            let text = try SavedText(Upload(path: file).bytes(upTo: StackOverride.limit)).text
            return try await revision.run(reason: "edit") { settings in try settings.editOverride { $0.edit(text) } }
        }
        _ = try await StackServiceNames.load(stack, session)
        var settings = try await session.engine.settings(of: stack)
        var present = StackOverride()
        try settings.editOverride { present = $0 }
        guard !arguments.flag("print") else {
            if !present.commandValues.isEmpty {
                session.console.warn(
                    "Commands have set further values. 'clusterctl stack settings \(stack)' lists them")
            }
            return session.console.write(
                session.console.isInteractive ? Terminal.harmlessLines(present.fileText) : present.fileText)
        }
        guard session.input.isTerminal else { throw arguments.usage("without a terminal, give --file") }
        try await edit(present, by: revision)
    }

    /// The values of `--label`, `--image` and `--set`, with their keys below the service.
    private static func values(in arguments: Arguments) throws -> [(path: [String], value: String)] {
        var values = try (arguments.pairs("label") ?? [:]).sorted { $0.key < $1.key }.map {
            (path: ["deploy", "labels", $0], value: $1)
        }
        values += arguments.values("image").map { (["image"], $0) }
        for assignment in arguments.values("set") {
            guard case (let key, let value?) = assignment.split(at: "=") else {
                throw arguments.usage("--set takes SETTING=VALUE, such as deploy.replicas=3")
            }
            values.append((StackOverride.path(of: key), value))
        }
        return values
    }

    private static func unset(_ key: String, of service: String, in override: inout StackOverride) throws {
        let own = override.commandValues.filter { $0.service == service }
        guard let value = own.first(where: { $0.path.joined(separator: ".") == key }) else {
            let keys = own.map { $0.path.joined(separator: ".") }.joined(separator: ", ")
            throw Failure(
                "no command has set \(key) of \(service)",
                hint: own.isEmpty ? "To change the override file, leave out --service." : "Commands have set \(keys).")
        }
        try override.set(value.path, of: service, to: nil)
    }

    /// The names that services have in the files, from these or else from their names in the cluster.
    static func keys(of services: [String], in stack: String, _ session: Session) async throws -> [String] {
        guard !services.isEmpty else { return [] }
        let present = try await session.engine.services(inStack: stack)
        return try services.map { text in
            let name = ServiceSpelling(text)
            // The files may have a service that is not deployed.
            return try name.service(among: present, in: stack)?.spec.nameInStack
                ?? name.unqualified.after(bytes: stack + "_").map(String.init) ?? text
        }
    }

    /// Opens the user's editor until the plan works. The file stays if its text is not deployed.
    private static func edit(_ present: StackOverride, by revision: StackRevision) async throws {
        let (session, stack) = (revision.session, revision.stack)
        let example =
            "# Changes to \(stack), as in a compose.override.yaml. For example:\n#\n# services:\n#   web:\n#     environment:\n#       SMTP_HOST: mail.example.com\n"
        let start = present.fileText.isEmpty ? example : present.fileText
        let folder = getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp"
        let path = "\(folder)/\(stack)-\(Identifier.randomHex(bytes: 6)).override.yaml"
        try Files.write(path, Array(start.utf8), mode: 0o600)
        var planning = revision.arguments
        planning.values["plan"] = [""]
        do {
            while true {
                try await runEditor(on: path)
                let text = try SavedText(Files.read(path, limit: StackOverride.limit)).text
                guard text != start else {
                    session.console.line("The override of \(stack) is unchanged")
                    break
                }
                let change = { (settings: inout PushSettings) in
                    guard settings.override?.revision == present.revision else {
                        throw Failure("somebody else has changed the override meanwhile")
                    }
                    try settings.editOverride { $0.edit(text) }
                }
                do {
                    try await StackRevision(stack: stack, arguments: planning, session: session).run(
                        reason: "edit", edit: change)
                } catch let failure as Failure {
                    session.console.warn(failure.description)
                    if try await session.agrees(to: "Edit it again?") { continue }
                    throw Failure("nothing was changed")
                }
                guard !revision.arguments.flag("plan") else { return session.console.line("Your text is in \(path)") }
                try await revision.arguments.confirm("Deploy this?", in: session)
                var agreed = revision.arguments
                agreed.values["yes"] = [""]
                try await StackRevision(stack: stack, arguments: agreed, session: session).run(
                    reason: "edit", edit: change)
                break
            }
        } catch {
            session.console.warn("Your text is in \(path)")
            throw error
        }
        try Files.unlink(path)
    }

    /// The editor has the terminal until it ends.
    private static func runEditor(on path: String) async throws {
        guard try await LocalProgram.run(["sh", "-c", #"exec ${VISUAL:-${EDITOR:-vi}} "$0""#, path]) == .exited(0)
        else {
            throw Failure("the editor has failed", hint: "Set EDITOR, or use --file.")
        }
    }
}
