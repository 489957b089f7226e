import HTTP

/// The part of a Consul installation that a request is about. Larger ones are divided in ways that do not exist here.
enum RequestScope {
    private static let parameters = [
        ("ns", "namespaces"), ("partition", "partitions"), ("peer", "peerings"), ("sg", "sameness groups"),
    ]
    private static let headers = [("X-Consul-Namespace", "namespaces"), ("X-Consul-Partition", "partitions")]

    /// Refuses what would be answered with everything otherwise.
    ///
    /// - Throws: `HTTPError` 400 in Consul's words.
    static func check(_ request: HTTPRequest) throws(HTTPError) {
        if !request.query.items.isEmpty {
            for (name, parts) in parameters { try check(request.query[name], "query parameter", name, parts) }
        }
        for (name, parts) in headers { try check(request.headers[name], "header", name, parts) }
    }

    private static func check(
        _ value: String?, _ what: String, _ name: String, _ parts: String
    ) throws(HTTPError) {
        // The name of the only one, where Consul has no others either.
        guard let value, !value.isEmpty, value.lowercased() != "default" else { return }
        throw HTTPError(.badRequest, "Invalid \(what): \"\(name)\" - there are no \(parts) here")
    }
}
