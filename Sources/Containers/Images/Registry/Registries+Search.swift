import Curl
public import DockerAPI
import Platform

/// Search in registries, and lists of their tags.
extension Registries {
    private enum Limits {
        /// Names of a catalog, or tags of a repository, that are read.
        static let names = 1_000_000
        static let page = 1_000
    }

    /// A repository that a search found (Engine API `GET /images/search`).
    public struct Found: Codable, Sendable, Equatable {
        public var name: String
        public var description: String?
        public var stars: Int?
        public var isOfficial: Bool?
        public var isAutomated: Bool?

        enum CodingKeys: String, CodingKey {
            case name, description
            case stars = "star_count"
            case isOfficial = "is_official"
            case isAutomated = "is_automated"
        }
    }

    private struct Results: Decodable {
        var results: [Found]?
    }

    private struct Names: Decodable {
        var repositories: [String]?
        var tags: [String]?
    }

    /// Searches Docker Hub, or the registry that the term begins with: `registry.example/web`.
    ///
    /// A registry that cannot search is asked for the names of its repositories.
    public func search(_ term: String, limit: Int, _ credentials: RegistryCredentials? = nil) async throws -> [Found] {
        let parts = term.split(byte: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let first = parts.first ?? ""
        let namesRegistry = parts.count == 2 && RegistryName.namesRegistry(first[...])
        let domain = namesRegistry && first != "docker.io" ? first : "docker.io"
        let words = namesRegistry ? parts[1] : term
        guard domain != "docker.io" else {
            guard let index = WebAddress("https://index.docker.io") else { return [] }
            let endpoint = RegistryEndpoint(domain: domain, isMirror: false, address: index)
            return try await find(words, limit, client(endpoint, credentials) { _ in }) ?? []
        }
        let client = try registry(domain, credentials) { _ in }
        if let found = try await find(words, limit, client) { return found }
        let names = try await list("/v2/_catalog", client, .catalog, "the repositories of \(domain) cannot be listed") {
            $0.repositories
        }
        return names.filter { words.isEmpty || $0.contains(words) }.prefix(limit).map { Found(name: "\(domain)/\($0)") }
    }

    /// Nil if the registry has no search.
    private func find(_ words: String, _ limit: Int, _ client: RegistryClient) async throws -> [Found]? {
        let response = try await client.get("/v1/search", query: [("q", words), ("n", "\(limit)")], scope: .none)
        if client.endpoint.domain != "docker.io", !response.isSuccess { return nil }
        guard response.isSuccess, let found = try? JSON.decodeLeniently(Results.self, from: response.body) else {
            throw client.failure(response, "searching for '\(words.prefix(100))' failed")
        }
        return Array((found.results ?? []).prefix(limit))
    }

    /// The tags of a repository.
    public func tags(of reference: ImageReference, _ credentials: RegistryCredentials? = nil) async throws -> [String] {
        let client = try registry(reference.domain, credentials) { _ in }
        return try await list(
            "/v2/\(reference.path)/tags/list", client, .pull(reference.path),
            "the tags of \(reference.familiarName) cannot be listed"
        ) { $0.tags }
    }

    /// The same from the servers that a pull asks: the first mirror that lists them, or else the registry.
    public func tagsAsPulled(of reference: ImageReference, _ credentials: RegistryCredentials?) async throws -> [String]
    {
        for mirror in try RegistryEndpoint.all(for: reference.domain, settings).filter(\.isMirror) {
            let path = "/v2/\(reference.path)/tags/list"
            if let tags = try? await list(path, client(mirror, nil) { _ in }, .pull(reference.path), "", \.tags) {
                return tags
            }
        }
        return try await tags(of: reference, credentials)
    }

    /// Reads a list page by page (OCI distribution spec, `Link` fields).
    private func list(
        _ path: String, _ client: RegistryClient, _ scope: RegistryClient.Scope, _ subject: String,
        _ part: (Names) -> [String]?
    ) async throws -> [String] {
        var names: [String] = []
        var next = try await client.address(path, query: [("n", "\(Limits.page)")])
        while names.count < Limits.names {
            let response = try await client.send(TransferRequest(address: next), scope: scope)
            guard response.isSuccess, let page = try? JSON.decodeLeniently(Names.self, from: response.body) else {
                throw client.failure(response, subject)
            }
            let more = part(page) ?? []
            names += more
            let link = response["link"].flatMap { $0.split(byte: ">").first?.drop { $0 == "<" || $0 == " " } }
            guard let link, !more.isEmpty else { return names }
            next = try await client.resolve(String(link), from: response.address)
        }
        throw ImageError(.tooLarge, "\(subject): there are more than \(Limits.names)")
    }
}
