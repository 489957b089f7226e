import DockerAPI
import HTTP
import Model
import Platform
import Store

/// The body of `POST /v1/query` and `PUT /v1/query/ID`.
struct QueryRequest: AcceptsWithoutEffect {
    /// What clients were shown of a query, and send back to change it.
    static let acceptedWithoutEffect: Set = ["CreateIndex", "ModifyIndex"]
    /// The only kind of template.
    static let templateType = "name_prefix_match"

    enum Limits {
        static let bodyBytes = 64 << 10
        static let nameBytes = 255
        /// Nodes get all queries whenever one changes.
        static let queries = 1_000
    }

    /// The path counts where there is one. A new query gets its own.
    var id: String?
    var name: String?
    var session: String?
    var token: String?
    var template: Template?
    var service: Service?
    var dns: DNS?

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case name = "Name"
        case session = "Session"
        case token = "Token"
        case template = "Template"
        case service = "Service"
        case dns = "DNS"
    }

    struct Template: Decodable {
        var type: String?
        var pattern: String?
        var removesEmptyTags: Bool?

        enum CodingKeys: String, CodingKey {
            case type = "Type"
            case pattern = "Regexp"
            case removesEmptyTags = "RemoveEmptyTags"
        }
    }

    struct Service: Decodable {
        var service: String?
        var failover: Failover?
        var onlyPassing: Bool?
        var ignoredChecks: [String]?
        var near: String?
        var tags: [String]?
        var nodeMeta: [String: String]?
        var serviceMeta: [String: String]?

        enum CodingKeys: String, CodingKey {
            case service = "Service"
            case failover = "Failover"
            case onlyPassing = "OnlyPassing"
            case ignoredChecks = "IgnoreCheckIDs"
            case near = "Near"
            case tags = "Tags"
            case nodeMeta = "NodeMeta"
            case serviceMeta = "ServiceMeta"
        }
    }

    /// Read only to say why it is refused.
    struct Failover: Decodable {
        var nearest: Int?
        var datacenters: [String]?
        var targets: [Target]?

        struct Target: Decodable {
            var peer: String?
            var datacenter: String?

            enum CodingKeys: String, CodingKey {
                case peer = "Peer"
                case datacenter = "Datacenter"
            }
        }

        enum CodingKeys: String, CodingKey {
            case nearest = "NearestN"
            case datacenters = "Datacenters"
            case targets = "Targets"
        }

        var isEmpty: Bool { (nearest ?? 0) == 0 && (datacenters ?? []).isEmpty && (targets ?? []).isEmpty }
    }

    struct DNS: Decodable {
        var timeToLive: String?

        enum CodingKeys: String, CodingKey { case timeToLive = "TTL" }
    }

    private static func invalid(_ what: String) -> HTTPError {
        HTTPError.refusal("Invalid prepared query: \(what)")
    }

    /// The query that it describes.
    ///
    /// - Throws: `HTTPError` that says what is wrong.
    func query(id: String, in snapshot: Snapshot, at now: Timestamp) throws(HTTPError) -> PreparedQuery {
        guard let service, let wanted = service.service, !wanted.isEmpty else {
            throw Self.invalid("Must provide a Service name to query")
        }
        guard service.failover?.isEmpty ?? true else {
            throw HTTPError(
                .notImplemented,
                "Service.Failover is not supported: there is one datacenter, so a query cannot go on to another. "
                    + "Leave it out")
        }
        var query = PreparedQuery(id: id, createdAt: now, name: name ?? "", selection: .init(service: wanted))
        query.selection.isPassingOnly = service.onlyPassing ?? false
        query.selection.ignoredChecks = service.ignoredChecks ?? []
        query.selection.near = service.near ?? ""
        query.selection.tags = service.tags ?? []
        query.selection.nodeMeta = service.nodeMeta ?? [:]
        query.selection.serviceMeta = service.serviceMeta ?? [:]
        query.session = try knownSession(in: snapshot)
        query.tokenID = try knownToken(in: snapshot, at: now)
        query.template = try checkedTemplate(of: query)
        query.timeToLive = dns?.timeToLive ?? ""
        guard query.timeToLive.isEmpty || QueryDuration.parse(query.timeToLive) != nil else {
            throw Self.invalid("Bad DNS TTL '\(query.timeToLive.prefix(100))': it must be a duration such as 10s")
        }
        guard query.queryName.utf8.count <= Limits.nameBytes else {
            throw Self.invalid("the name must have at most \(Limits.nameBytes) bytes")
        }
        guard !query.queryName.isEmpty || query.template != nil || !query.session.isEmpty else {
            throw Self.invalid("Must be bound to a session")
        }
        // Queries are found by their IDs first.
        guard query.queryName.isEmpty || !snapshot.has(PreparedQuery.self, query.queryName) else {
            throw Self.invalid("name '\(query.queryName)' aliases an existing query ID")
        }
        return query
    }

    private func knownSession(in snapshot: Snapshot) throws(HTTPError) -> String {
        guard let session, !session.isEmpty else { return "" }
        guard snapshot.part(SessionState.self).session(session) != nil else {
            throw Self.invalid("invalid session '\(session.prefix(100))'")
        }
        return session
    }

    /// Whoever gives a query the rights of a token shows the token itself; only its ID is kept.
    private func knownToken(in snapshot: Snapshot, at now: Timestamp) throws(HTTPError) -> String {
        guard let token, !token.isEmpty else { return "" }
        guard token != TokenRequest.hidden else {
            throw Self.invalid(
                "Bad Token '\(token)', it looks like a query definition with a redacted token was submitted")
        }
        guard let proof = AccessToken.parts(of: token), let known = snapshot.get(AccessToken.self, proof.id),
            known.isProved(by: proof.secret, now: now)
        else { throw HTTPError(.forbidden, "ACL not found: the query's Token is unknown or expired") }
        return known.id
    }

    private func checkedTemplate(of query: PreparedQuery) throws(HTTPError) -> PreparedQuery.Template? {
        guard let template, let type = template.type, !type.isEmpty else {
            guard (self.template?.pattern ?? "").isEmpty else {
                throw Self.invalid("Template.Regexp needs a Template.Type")
            }
            return nil
        }
        guard type == Self.templateType else {
            throw Self.invalid("Bad Template.Type '\(type.prefix(100))': it must be \(Self.templateType)")
        }
        let pattern = template.pattern ?? ""
        do { _ = try RegularExpression(consul: pattern) } catch {
            throw Self.invalid("Bad Template.Regexp: \(error.message)")
        }
        // A mistake in a text would show only when it is run.
        _ = try query.filled(for: query.queryName, groups: [])
        return PreparedQuery.Template(pattern: pattern, removesEmptyTags: template.removesEmptyTags ?? false)
    }
}
