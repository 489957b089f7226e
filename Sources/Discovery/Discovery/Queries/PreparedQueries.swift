import DockerAPI
internal import HTTP
internal import Model
internal import Platform
internal import Store

/// All prepared queries, as every node has them beside its catalog. A value that is cheap to copy.
public struct PreparedQueries: Sendable, Equatable {
    private final class Content: Sendable {
        let all: [KnownQuery]
        let encoded: [UInt8]
        let digest: String
        /// Places in `all`.
        let ids: [String: Int]
        let names: [CatalogName: Int]
        /// The longest names first.
        let templates: [(name: CatalogName, place: Int)]
        /// Of templates that have one, by their places.
        let patterns: [Int: RegularExpression]

        init(_ all: [KnownQuery], encoded: [UInt8]) {
            self.all = all
            self.encoded = encoded
            digest = all.isEmpty ? "" : Digest.hex(Digest.sha256(encoded))
            let numbered = Array(all.map(\.query).enumerated())
            ids = Dictionary(numbered.map { ($0.element.id, $0.offset) }) { first, _ in first }
            let named = numbered.filter { !$0.element.queryName.isEmpty }
            names = Dictionary(named.map { (CatalogName($0.element.queryName), $0.offset) }) { first, _ in first }
            templates = numbered.filter { $0.element.template != nil }
                .map { (name: CatalogName($0.element.queryName), place: $0.offset) }
                .sorted { $0.name.text.utf8.count > $1.name.text.utf8.count }
            var patterns: [Int: RegularExpression] = [:]
            for (place, query) in numbered {
                // Checked before it was stored.
                guard let pattern = query.template?.pattern, !pattern.isEmpty else { continue }
                patterns[place] = try? RegularExpression(consul: pattern)
            }
            self.patterns = patterns
        }
    }

    private static let none = Content([], encoded: Array("[]".utf8))

    private let content: Content

    /// No queries.
    public init() { content = Self.none }

    /// Reads what `encoded` gives.
    ///
    /// - Throws: `HTTPError`.
    public init(decoding bytes: [UInt8]) throws {
        let all = try HTTPJSON.decode([KnownQuery].self, from: bytes)
        content = all.isEmpty ? Self.none : Content(all, encoded: bytes)
    }

    init(of snapshot: Snapshot) throws {
        let all = snapshot.all(PreparedQuery.self).map { KnownQuery($0, in: snapshot) }
        content = all.isEmpty ? Self.none : Content(all, encoded: try JSON.encode(all))
    }

    public static func == (left: PreparedQueries, right: PreparedQueries) -> Bool { left.digest == right.digest }

    /// Names these queries: others have another one. Empty if there are none.
    public var digest: String { content.digest }

    /// JSON, for nodes that keep a copy.
    public var encoded: [UInt8] { content.encoded }

    /// In the order of their IDs.
    var all: [KnownQuery] { content.all }

    func query(id: String) -> KnownQuery? { content.ids[id].map { content.all[$0] } }

    /// The query that answers a name or an ID. Of a template, the texts are those for this name.
    ///
    /// - Throws: `HTTPError` for the ID of a template.
    func find(_ name: String) throws(HTTPError) -> KnownQuery? {
        if let known = query(id: name) {
            guard known.query.template == nil else {
                throw HTTPError.refusal("prepared query templates can only be resolved up by name, not by ID")
            }
            return known
        }
        let folded = CatalogName(name)
        guard !name.isEmpty,
            let place = content.names[folded]
                ?? content.templates.first(where: { folded.text.hasPrefix(bytes: $0.name.text) })?.place
        else { return nil }
        var known = content.all[place]
        guard known.query.template != nil else { return known }
        let groups = content.patterns[place]?.groups(in: name) ?? []
        known.query = try known.query.filled(for: name, groups: groups)
        return known
    }
}
