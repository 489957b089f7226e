public import Access
public import DockerAPI
public import HTTP
public import Images
import Model
import Synchronization

/// The Engine API's routes that reach registries: pull, push, search, login.
public struct PushPullRoutes: Sendable {
    private static let searchLimit = 100

    /// Says what an image's name stands for.
    public typealias Describe = @Sendable (_ name: String, RegistryCredentials?) async throws -> Registries.Description

    private let node: NodeEngine
    private let describe: Describe

    /// - Parameter describe: asks the image's registry where it is nil.
    public init(node: NodeEngine, describe: Describe? = nil) {
        self.node = node
        self.describe =
            describe ?? { try await node.registries.describe(try ImageReference($0), $1) }
    }

    /// Adds the routes to the API; `POST /images/create` is the images' own and calls `pull`.
    public func register(in routes: inout APIRoutes) {
        routes.node.post("/images/{name...}/push", .write(.image, .all, reach: .never)) { try await push($0) }
        routes.node.get("/images/search", .read(.image, .all)) { try await search($0) }
        routes.node.get("/images/{name...}/tags", .read(.image, .all)) { request in
            try .json(
                try await node.registries.tags(
                    of: try ImageReference(try request.capture("name")), try Self.credentials(request)))
        }
        routes.node.get("/distribution/{name...}/json", .read(.image, .all)) { request in
            try .json(try await describe(try request.capture("name"), try Self.credentials(request)))
        }
        routes.node.post("/auth", .write(.image, .all, reach: .never)) { try await login($0) }
    }

    /// The login in the header `X-Registry-Auth`; nil without one.
    public static func credentials(_ request: HTTPRequest) throws -> RegistryCredentials? {
        guard let text = request.headers["X-Registry-Auth"], !text.isEmpty, text != "{}" else { return nil }
        guard let credentials = RegistryCredentials(headerValue: text) else {
            throw HTTPError(.badRequest, "the header X-Registry-Auth is not JSON in base64")
        }
        return credentials.isEmpty ? nil : credentials
    }

    /// Answers `POST /images/create?fromImage=`.
    func pull(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (query, credentials) = (request.query, try Self.credentials(request))
        guard let name = query["fromImage"], !name.isEmpty else {
            throw HTTPError(.badRequest, "missing query parameter 'fromImage'")
        }
        let tag = query["tag"] ?? ""
        let reference = try ImageReference(tag.isEmpty ? name : name + (tag.hasPrefix("sha256:") ? "@" : ":") + tag)
        let platform = try query["platform"].flatMap { $0.isEmpty ? nil : try ImagePlatform($0) }
        let node = node
        do {
            return try await ProgressFeed.response { feed in
                var references = [reference]
                // A name alone means all that the repository has.
                if reference.tag == nil, reference.digest == nil {
                    references = try await node.registries.tags(of: reference, credentials).map {
                        try ImageReference("\(reference.familiarName):\($0)")
                    }
                }
                for reference in references { try await Self.pull(reference, platform, credentials, node, feed) }
            }
        } catch let error as ImageError where error.code == .denied {
            // Docker's clients expect the same answer whether an image is private or not there.
            throw HTTPError(.notFound, error.description)
        }
    }

    private static func pull(
        _ reference: ImageReference, _ platform: ImagePlatform?, _ credentials: RegistryCredentials?,
        _ node: NodeEngine,
        _ feed: ProgressFeed
    ) async throws {
        let former = try? await node.images.image(named: reference.description).id
        let found = Mutex<ContentDigest?>(nil)
        let image = try await node.pull(reference, platform: platform, credentials) { event in
            if case .found(let digest) = event { found.withLock { $0 = digest } }
            feed.put(event, of: reference)
        }
        if let digest = found.withLock({ $0 }) { feed.put(ProgressLine("Digest: \(digest)")) }
        let isNew = former != image.id
        feed.put(ProgressLine("Status: \(isNew ? "Downloaded newer image" : "Image is up to date") for \(reference)"))
    }

    private func push(_ request: HTTPRequest) async throws -> HTTPResponse {
        let name = try request.capture("name")
        let tag = request.query["tag"] ?? ""
        let reference = try ImageReference(tag.isEmpty ? name : "\(name):\(tag)")
        let credentials = try Self.credentials(request)
        var references = [reference]
        if reference.tag == nil {
            references = await node.images.list().flatMap(\.tags).compactMap { try? ImageReference($0) }
                .filter { $0.familiarName == reference.familiarName }
        }
        guard !references.isEmpty else {
            throw HTTPError(.notFound, "An image does not exist locally with the tag: \(reference.familiarName)")
        }
        let node = node
        for reference in references { _ = try await node.images.image(named: reference.description) }
        let targets = references
        return try await ProgressFeed.response { feed in
            feed.put(ProgressLine("The push refers to repository [\(reference.domain)/\(reference.path)]"))
            for target in targets {
                try await node.registries.push(target, credentials, from: node.images) { feed.put($0) }
                node.tell("push", try await node.images.image(named: target.description), name: target.description)
            }
        }
    }

    private func search(_ request: HTTPRequest) async throws -> HTTPResponse {
        let query = request.query
        guard let term = query["term"], !term.isEmpty, term.utf8.count <= 1_000 else {
            throw HTTPError(.badRequest, "the search needs a term")
        }
        let limit = try query.integer("limit") ?? 25
        guard (0...Self.searchLimit).contains(limit) else {
            throw HTTPError(.badRequest, "limit must be from 1 to \(Self.searchLimit), not \(limit)")
        }
        guard let filter = SearchFilter(query["filters"]) else {
            throw HTTPError(.badRequest, "invalid filters: \(query["filters"]?.prefix(200) ?? "")")
        }
        let found = try await node.registries.search(
            term, limit: limit == 0 ? 25 : limit, try Self.credentials(request))
        return try .json(found.filter(filter.matches))
    }

    // MARK: Login

    private struct LoginAnswer: Encodable {
        var status = "Login Succeeded"
        var identityToken: String

        enum CodingKeys: String, CodingKey {
            case status = "Status"
            case identityToken = "IdentityToken"
        }
    }

    private func login(_ request: HTTPRequest) async throws -> HTTPResponse {
        // Clients still send an address for mail, which registries ask for no more.
        let credentials = try RequestJSON.peek(
            RegistryCredentials.self, into: await request.body.collect(upTo: HTTPJSON.defaultLimit))
        return try .json(LoginAnswer(identityToken: try await node.registries.login(credentials) ?? ""))
    }
}
