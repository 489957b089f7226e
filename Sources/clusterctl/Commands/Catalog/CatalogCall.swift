import APIClient
import HTTP
import Platform

/// Common parts of the commands about the catalog.
enum CatalogCall {
    static let filter = Syntax.Option.value(
        "filter", "EXPRESSION", "Only entries that match an expression of Consul, such as 'Meta.rack == \"a1\"'")

    static let unexpected = Failure(
        "unexpected response from the daemon",
        hint: "Run 'clusterctl version' to compare the versions of clusterctl and the daemon.")

    static func fetch(_ query: DiscoveryQuery, _ arguments: Arguments, _ session: Session) async throws -> JSONValue {
        var query = query
        if let filter = arguments.value("filter") { query.parameters.append(("filter", filter)) }
        return try HTTPJSON.decode(JSONValue.self, from: try await query.answer(from: session.engine).body)
    }

    static func list(_ query: DiscoveryQuery, _ arguments: Arguments, _ session: Session) async throws -> [JSONValue] {
        guard let list = try await fetch(query, arguments, session).array else { throw unexpected }
        return list
    }

    static func show(_ listing: Listing, _ arguments: Arguments, _ session: Session) throws {
        guard arguments.flag("quiet") else { return try session.show(listing) }
        for row in listing.rows { session.console.line(Terminal.harmless(row.id)) }
    }

    /// A list of texts in one cell.
    static func words(_ value: JSONValue) -> String {
        (value.array ?? []).compactMap(\.text).joined(separator: ",")
    }

    static func change(_ verb: String, _ body: [String: JSONValue], _ session: Session) async throws {
        _ = try await session.engine.open(
            .put, ["catalog", verb], headers: ["Content-Type": "application/json"],
            body: HTTPBody(try JSON.encode(JSONValue.object(body))), api: KeyValueStore.api)
    }
}
