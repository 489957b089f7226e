import APIClient
import HTTP
import Model
import Platform

/// Shows or changes the issuer and the keys of the tasks' identity tokens.
enum ManagerIdentity: Command {
    private static let path = ["cluster", "identity"]

    static let syntax = Syntax(
        path: ["manager", "identity"], summary: "Show or rotate the keys that sign the identity tokens of tasks",
        positionals: [.init("ACTION", "show, enable, rotate, discovery or keys (default show)", .optional)],
        options: [
            .value(
                "issuer", "URL",
                "With enable: the URL at which you publish the documents yourself. '' restores the default"),
            .flag("revoke", "With rotate: replace all keys, so that earlier tokens are no longer valid"),
        ],
        notes: [
            "The tasks of a service with the label martlet.identity get tokens. The first such task creates the keys, and so does enable.",
            "discovery prints the OpenID discovery document, and keys the JSON Web Key Set.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let action = arguments.positionals.first ?? "show"
        if arguments.value("issuer") != nil, action != "enable" { throw arguments.usage("--issuer needs enable") }
        if arguments.flag("revoke"), action != "rotate" { throw arguments.usage("--revoke needs rotate") }
        let type = Fetched<IdentityDocuments>.self
        let answer: Fetched<IdentityDocuments>
        switch action {
        case "show", "discovery", "keys": answer = try await session.engine.fetch(type, path)
        case "enable":
            let settings: [String: String] = arguments.value("issuer").map { ["Issuer": $0] } ?? [:]
            answer = try await session.engine.fetch(type, path, method: .post, json: settings)
        case "rotate":
            let query = arguments.flag("revoke") ? [("revoke", "1")] : []
            answer = try await session.engine.fetch(type, path + ["rotate"], query: query, method: .post)
        default: throw arguments.usage("ACTION must be show, enable, rotate, discovery or keys, not '\(action)'")
        }
        let documents = answer.value
        switch (action, session.format) {
        case ("discovery", _): try write(documents.discovery, session)
        case ("keys", _): try write(documents.keySet, session)
        case (_, .table):
            session.console.line("Issuer: \(Terminal.harmless(documents.discovery.issuer))")
            for key in documents.keys {
                session.console.line("Key: \(key.id), \(key.state) since \(Timestamp(seconds: key.since.seconds))")
            }
        default: try session.show([answer.raw])
        }
        session.console.warn(of: warnings(about: documents))
    }

    private static func write(_ document: some Encodable, _ session: Session) throws {
        session.console.line(String(decoding: try JSON.encodeIndented(document), as: UTF8.self))
    }

    private static func warnings(about documents: IdentityDocuments) -> [String] {
        var warnings: [String] = []
        if documents.keys.isEmpty {
            warnings.append("the cluster has no keys yet. Create them with 'clusterctl manager identity enable'")
        }
        if !documents.discovery.issuer.hasPrefix(bytes: "https://") {
            warnings.append(
                "other systems cannot fetch the keys. Run 'clusterctl proxy update --dashboard-host HOST', or "
                    + "'clusterctl manager identity enable --issuer URL'")
        }
        return warnings
    }
}
