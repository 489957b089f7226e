import APIClient
import HTTP

/// Removes entries from the catalog.
enum CatalogDeregister: Command {
    static let syntax = Syntax(
        path: ["catalog", "deregister"], summary: "Remove a host or an instance of a service from the catalog",
        positionals: [
            .init("NODE", "Name of the host in the catalog"),
            .init("ID", "ID of the instance. Without it the host is removed with all its instances", .optional),
        ],
        notes: [
            "Use this for services that run outside of the cluster. The cluster's own nodes and services are registered again automatically."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (node, id) = (arguments.positionals[0], arguments.positionals.dropFirst().first)
        // The API does not tell. If this cannot be read, the entry is removed all the same.
        let isKnown = (try? await isRegistered(node, id, session)) ?? true
        var body = ["Node": JSONValue.string(node)]
        if let id { body["ServiceID"] = .string(id) }
        try await CatalogCall.change("deregister", body, session)
        guard !isKnown else { return session.console.line(id ?? node) }
        let missing = id.map { "instance '\($0)' on the host '\(node)'" } ?? "host '\(node)'"
        session.console.warn("Nothing to remove: the catalog has no \(missing).")
    }

    private static func isRegistered(_ node: String, _ id: String?, _ session: Session) async throws -> Bool {
        let answer = try await DiscoveryQuery.node(node).answer(from: session.engine)
        let found = try HTTPJSON.decode(JSONValue.self, from: answer.body)
        return id.map { found["Services"]?[$0] != nil } ?? (found != .null)
    }
}
