import APIClient
import Compose
import Model
import Platform
import Stacks

/// Shows or changes the settings of a staging stack.
enum StagingConfigure: Command {
    static let syntax = Syntax(
        path: ["staging", "configure"],
        summary: "Show or change the host name, protection and outbound access of a staging stack",
        positionals: [StagingStack.positional],
        options: StagingStack.options + [
            .repeated("unshare", "NAME", "Remove a variable or secret that --share has given it"), Hazards.option,
        ],
        notes: ["A change is deployed at once."],
        examples: [.init("clusterctl staging configure --outbound allow", "Let its services reach the internet")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let stack = try await StagingStack(arguments, session)
        guard syntax.options.contains(where: { $0.name != "yes" && arguments.flag($0.name) }) else {
            return try show(stack.staging, session)
        }
        let unshared = arguments.values("unshare")
        if let unknown = unshared.first(where: { !stack.staging.shared.contains($0) }) {
            throw Failure("\(stack.name) does not share \(unknown)")
        }
        func edit(_ settings: inout StackSettings) throws {
            guard var staging = settings.staging else { throw Failure("\(stack.name) was removed in the meantime") }
            try StagingStack.apply(arguments, to: &staging)
            staging.shared.removeAll(where: unshared.contains)
            for name in unshared { settings.variables[name] = nil }
            settings.staging = staging
        }
        guard try await !session.engine.services(inStack: stack.name).isEmpty else {
            try await session.engine.editSettings(of: stack.name, edit)
            return session.console.line("Stored. The next deployment of \(stack.name) has the change")
        }
        // Settings that do not fit the stack's source are not stored.
        do {
            _ = try await session.engine.edit(of: stack.name, reason: "configure") { try edit(&$0.stack) }
        } catch let error as ComposeError { throw Failure("\(error)") }
        try await session.engine.editSettings(of: stack.name, edit)
        do {
            try await StackRevision(stack: stack.name, arguments: arguments, session: session).run(reason: "configure")
            { _ in }
        } catch {
            _ = try? await session.engine.editSettings(of: stack.name) { settings in
                settings.staging?.host = stack.staging.host
                settings.staging?.auth = stack.staging.auth
                settings.staging?.allow = stack.staging.allow
                settings.staging?.allowsOutbound = stack.staging.allowsOutbound
            }
            throw error
        }
        await StackEnv.warnOfPending(in: try await session.engine.settings(of: stack.name), session)
    }

    private static func show(_ staging: StackSettings.Staging, _ session: Session) throws {
        let data =
            staging.isRefreshing
            ? "its refresh has not succeeded, so it serves nothing"
            : staging.hasData ? "copied from \(staging.production)" : "its own"
        let rows: [(String, String?)] = [
            ("Production", staging.production), ("Host name", staging.host), ("Auth", staging.auth),
            ("Allow", staging.allow),
            ("Outbound", staging.allowsOutbound ? "allow" : "deny"),
            ("Shared", staging.shared.isEmpty ? nil : staging.shared.joined(separator: ", ")), ("Data", data),
            ("Anonymize", staging.anonymizer.map { "\($0.service): \($0.command.joined(separator: " "))" }),
        ]
        guard case .table = session.format else { return try session.show([try JSONValue(encoding: staging)]) }
        session.console.write(
            FieldList.text(rows.compactMap { name, value in value.map { [name + ":", Terminal.harmless($0)] } }))
    }
}
