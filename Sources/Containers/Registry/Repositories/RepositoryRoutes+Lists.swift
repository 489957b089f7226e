import DockerAPI
import HTTP
import Images
import Platform

/// Lists: tags, repositories, and what is about a manifest.
extension RepositoryRoutes {
    private enum Limits {
        /// Names in one answer.
        static let page = 10_000
    }

    private struct Tags: Encodable {
        var name: String
        var tags: [String]
    }

    private struct Catalog: Encodable {
        var repositories: [String]
    }

    private struct Index: Encodable {
        struct Entry: Encodable {
            var mediaType: String
            var digest: String
            var size: Int64
            var artifactType: String?
            var annotations: [String: String]?
        }

        var schemaVersion = 2
        var mediaType = MediaType.index
        var manifests: [Entry]
    }

    func tags(of repository: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        guard let tags = try await index.tags(of: repository) else {
            throw RepositoryError(.notFound, .nameUnknown, "repository name not known to registry: \(repository)")
        }
        let (page, headers) = try Self.page(tags, request)
        return try Self.json(Tags(name: repository, tags: page), headers)
    }

    func catalog(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (page, headers) = try Self.page(try await index.repositories(), request)
        return try Self.json(Catalog(repositories: page), headers)
    }

    func referrers(of digest: String, in repository: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        var found = try await index.referrers(of: digest, in: repository)
        var headers: HTTPHeaders = ["Content-Type": MediaType.index]
        if let type = request.query["artifactType"], !type.isEmpty {
            found = found.filter { $0.artifactType == type }
            headers["OCI-Filters-Applied"] = "artifactType"
        }
        return try Self.json(
            Index(
                manifests: found.map {
                    .init(
                        mediaType: $0.mediaType, digest: $0.digest, size: $0.size, artifactType: $0.artifactType,
                        annotations: $0.annotations)
                }), headers)
    }

    private static func json(_ value: some Encodable, _ headers: HTTPHeaders) throws -> HTTPResponse {
        var headers = headers
        if headers["Content-Type"] == nil { headers["Content-Type"] = "application/json" }
        return HTTPResponse(headers: headers, body: HTTPBody(try JSON.encode(value)))
    }

    /// A page of names: at most `n` after the name `last`, and a link to the rest.
    private static func page(_ names: [String], _ request: HTTPRequest) throws -> ([String], HTTPHeaders) {
        let limit = min(try request.query.integer("n") ?? Limits.page, Limits.page)
        guard limit >= 0 else { throw RepositoryError(.badRequest, .unsupported, "n must not be negative") }
        let last = request.query["last"] ?? ""
        let rest = last.isEmpty ? names[...] : names.drop { $0 <= last }
        let page = Array(rest.prefix(limit))
        guard rest.count > page.count, let end = page.last else { return (page, HTTPHeaders()) }
        let query = HTTPQuery.encode([("n", "\(limit)"), ("last", end)])
        return (page, ["Link": "<\(request.path)?\(query)>; rel=\"next\""])
    }
}
