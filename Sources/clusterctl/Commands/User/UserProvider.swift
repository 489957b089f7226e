import APIClient
import HTTP
import Model
import Platform

/// Shows or changes the OpenID provider.
enum UserProvider: Command {
    private static let fileBytes = 64 << 10
    private static let path = ["cluster", "login-provider"]

    static let syntax = Syntax(
        path: ["user", "provider"], summary: "Show or set the OpenID Connect provider with which people log in",
        options: [
            .value("issuer", "URL", "Issuer, as the provider's discovery document names it"),
            .value("client-id", "ID", "ID of the client at the provider"),
            .value("client-secret-file", "FILE", "File with the client's secret, - for standard input"),
            .repeated("rule", "RULE", "Gives a role to a group, an email domain or an email address"),
            .repeated("scope", "NAME", "Additional scope to request, such as groups"),
            .value("groups-claim", "NAME", "Claim that lists a person's groups (default groups)"),
            .value("title", "TEXT", "Name of the provider on the login page (default: its host)"),
            .value("ca", "FILE", "Root certificate of the provider, if the managers do not trust it already"),
            .flag("remove", "Remove the provider and its users"),
        ],
        notes: [
            """
            A rule is group:NAME=ROLE, domain:DOMAIN=ROLE or email:ADDRESS=ROLE. ROLE is guest, viewer, deployer or admin, or
            viewer:STACK,... or deployer:STACK,...[:DOMAIN,...]. A person gets the roles of all rules that match, and cannot log in without
            one. Changed rules apply at once.
            """,
            "Omitted settings are unchanged. A repeated option replaces its whole list, and the value '' restores the default.",
        ],
        examples: [
            .init(
                "clusterctl user provider --issuer https://accounts.google.com --client-id ID --client-secret-file secret.txt "
                    + "--rule domain:example.com=viewer --rule email:jane@example.com=admin",
                "Log in with a company's Google accounts")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let changes = try settings(from: arguments)
        let isChange = changes != LoginProvider.Settings()
        guard !arguments.flag("remove") else {
            guard !isChange else { throw arguments.usage("--remove takes no other options") }
            try await session.engine.call(.delete, path)
            return session.console.line("provider removed")
        }
        let answer = try await session.engine.fetch(
            Fetched<LoginProvider.Detail>.self, path, method: isChange ? .post : .get, json: isChange ? changes : nil)
        if case .table = session.format {
            session.console.write(text(of: answer.value))
        } else {
            try session.show([answer.raw])
        }
        session.console.warn(of: answer.value.warnings)
    }

    private static func settings(from arguments: Arguments) throws -> LoginProvider.Settings {
        let file = { (name: String) throws -> String? in
            try arguments.value(name).map { $0.isEmpty ? "" : try Upload.text(of: $0, upTo: fileBytes).trimmed }
        }
        var settings = LoginProvider.Settings()
        settings.issuer = arguments.value("issuer")
        settings.clientID = arguments.value("client-id")
        settings.clientSecret = try file("client-secret-file")
        settings.roots = try file("ca")
        settings.title = arguments.value("title")
        settings.groupsClaim = arguments.value("groups-claim")
        settings.scopes = arguments.given("scope")?.filter { !$0.isEmpty }
        settings.rules = try arguments.given("rule")?.filter { !$0.isEmpty }.map { text in
            guard let rule = rule(text) else {
                throw arguments.invalid("rule", text, "such as group:ops=admin or domain:example.com=deployer:shop")
            }
            return rule
        }
        return settings
    }

    /// Reads `KIND:VALUE=ROLE[:STACKS[:DOMAINS]]`. The name of a group may contain `:` and `=`.
    static func rule(_ text: String) -> LoginProvider.Rule? {
        guard let equals = text.lastIndex(byte: "="), case (let word, let value?) = text[..<equals].cut(byte: ":"),
            !value.isEmpty,
            let kind = LoginProvider.Rule.Kind(rawValue: String(word))
        else { return nil }
        let parts = text[equals...].dropFirst().split(byte: ":", omittingEmptySubsequences: false).map {
            $0.split(byte: ",", omittingEmptySubsequences: false).map(String.init)
        }
        guard parts.count <= 3, parts[0].count == 1, let name = Role.Name(rawValue: parts[0][0]) else { return nil }
        return .init(
            kind, String(value),
            role: Role(name, stacks: parts.dropFirst().first ?? [], domains: parts.dropFirst(2).first ?? []))
    }

    private static func text(of detail: LoginProvider.Detail) -> String {
        let settings = detail.settings
        let rules = (settings?.rules ?? []).map { ("Rule", "\($0.kind.rawValue) \($0.value): \($0.role)") }
        let fields: [(String, String?)] = [
            ("Issuer", settings?.issuer ?? "none"), ("Client ID", settings?.clientID), ("Title", settings?.title),
            ("Scopes", settings?.scopes?.joined(separator: " ")), ("Groups claim", settings?.groupsClaim),
            ("Redirect URI", detail.redirectURI),
        ]
        return (fields.compactMap { name, value in value.map { (name, $0) } } + rules).map {
            "\($0): \(Terminal.harmless($1))\n"
        }.joined()
    }
}
