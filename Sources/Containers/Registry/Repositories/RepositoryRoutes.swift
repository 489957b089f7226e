package import Access
import DockerAPI
import Engine
package import HTTP
import Images
import Model
import Platform

/// The cluster's registry: the whole OCI distribution API, for clients that push and pull. Names are in an index that all managers share.
/// Content that this node lacks is fetched from other nodes.
package struct RepositoryRoutes: Sendable {
    /// A source that reads one image of other nodes.
    typealias Source = @Sendable (ImageReference) -> any ImageSource

    let images: ImageStore
    let index: any RepositoryIndex
    let uploads: BlobUploads
    /// Nil for a registry on a single node.
    let others: OtherManagers?
    private let downloads: SharedDownloads
    private let source: Source

    /// The registry of a manager.
    package init(_ repositories: ClusterRepositories) {
        let (engine, nodes) = (repositories.images.engine, repositories.images.nodes)
        self.init(
            images: engine.images, downloads: engine.registries.downloads, index: repositories, time: engine.time,
            uploads: repositories.images.uploads, others: OtherManagers(repositories: repositories)
        ) { NodeImageSource($0, through: nodes, time: engine.time) }
    }

    /// - Parameter downloads: those of the whole node.
    init(
        images: ImageStore, downloads: SharedDownloads, index: any RepositoryIndex, time: any TimeSource,
        uploads: BlobUploads? = nil, others: OtherManagers? = nil, source: @escaping Source
    ) {
        self.images = images
        self.downloads = downloads
        self.uploads = uploads ?? BlobUploads(images, time: time)
        self.others = others
        self.index = index
        self.source = source
    }

    /// The repository that a call is about, as `ImageOwner.id` has it; nil if it is about none.
    package static func repository(of request: HTTPRequest) -> String? {
        DistributionCall(request.path).flatMap { $0.name.isEmpty ? nil : "/" + $0.name }
    }

    /// The rights that a call needs. The daemon also keeps the deployers of single stacks from the repositories of others.
    package static func rights(for request: HTTPRequest) -> RouteRights {
        request.method == .get || request.method == .head ? .read(.image, .all) : .write(.image, .all, reach: .never)
    }

    /// Answers a request below `/v2/`. A failure becomes a response in the format of the specification.
    package func respond(to request: HTTPRequest) async -> HTTPResponse {
        var response: HTTPResponse
        do { response = try await answer(request) } catch { response = RepositoryError(describing: error).response }
        response.headers["Docker-Distribution-Api-Version"] = "registry/2.0"
        return response
    }

    /// Answers a request that another manager has forwarded, because its upload began here. Nil for other requests.
    package func respond(toManager request: HTTPRequest) async throws -> HTTPResponse? {
        guard let path = request.path.after(bytes: OtherManagers.uploadsPath).map(String.init) else { return nil }
        guard case .upload(.some)? = DistributionCall(path)?.subject,
            await others?.contains(request.peer.nodeID) == true
        else {
            throw HTTPError(.forbidden, "only managers forward uploads")
        }
        return await respond(to: request.moved(to: path))
    }

    private func answer(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard let call = DistributionCall(request.path) else {
            throw RepositoryError(.notFound, .unsupported, "page not found")
        }
        if !call.name.isEmpty { try Self.check(call.name) }
        switch call.subject {
        case .blob(let text), .referrers(let text): _ = try Self.digest(text)
        case .manifest(let text) where text.contains(byte: ":"): _ = try Self.digest(text)
        default: break
        }
        switch (call.subject, request.method) {
        case (.version, .get), (.version, .head):
            return HTTPResponse(headers: ["Content-Type": "application/json"], body: HTTPBody("{}"))
        case (.manifest(let reference), .get), (.manifest(let reference), .head):
            return try await manifest(reference, in: call.name, isHead: request.method == .head)
        case (.manifest(let reference), .put): return try await putManifest(reference, in: call.name, request)
        case (.manifest(let reference), .delete):
            guard try await index.remove(reference, from: call.name) else {
                throw Self.unknown(reference, call.name)
            }
            return HTTPResponse(.accepted)
        case (.blob(let digest), .get), (.blob(let digest), .head):
            return try await blob(digest, in: call.name, request)
        case (.upload(let id), _): return try await upload(id, in: call.name, request)
        case (.tags, .get): return try await tags(of: call.name, request)
        case (.catalog, .get): return try await catalog(request)
        case (.referrers(let digest), .get): return try await referrers(of: digest, in: call.name, request)
        case (.blob, .delete):
            throw RepositoryError(
                .methodNotAllowed, .unsupported,
                "blobs are removed automatically once no manifest names them. Delete the manifest")
        default: throw RepositoryError(.methodNotAllowed, .unsupported, "\(request.method) is not supported here")
        }
    }

    /// A registry's name in front of it makes the name of an image.
    private static func check(_ repository: String) throws {
        guard let reference = try? ImageReference("registry.local/\(repository)"), reference.path == repository,
            reference.tag == nil, reference.digest == nil
        else { throw RepositoryError(.badRequest, .nameInvalid, "invalid repository name: \(repository.prefix(200))") }
    }

    static func digest(_ text: String) throws -> ContentDigest {
        if let digest = ContentDigest(text) { return digest }
        throw RepositoryError(
            .badRequest, .digestInvalid,
            "invalid digest '\(text.prefix(140))': it must be sha256: with 64 hexadecimal digits, or sha512: with 128")
    }

    static func unknown(_ reference: String, _ repository: String) -> RepositoryError {
        RepositoryError(.notFound, .manifestUnknown, "manifest unknown: \(repository) has no \(reference.prefix(200))")
    }

    // MARK: Manifests

    private func manifest(_ reference: String, in repository: String, isHead: Bool) async throws -> HTTPResponse {
        guard let found = try await index.manifest(reference, in: repository), let digest = ContentDigest(found.digest)
        else { throw Self.unknown(reference, repository) }
        var headers: HTTPHeaders = ["Content-Type": found.mediaType, "Docker-Content-Digest": found.digest]
        guard !isHead else {
            headers["Content-Length"] = "\(found.size)"
            return HTTPResponse(headers: headers)
        }
        let bytes = try await copy(of: repository).bytes(ofManifest: digest)
        return HTTPResponse(headers: headers, body: HTTPBody(bytes))
    }

    private func putManifest(
        _ reference: String, in repository: String, _ request: HTTPRequest
    ) async throws -> HTTPResponse {
        let bytes = try await request.body.collect(upTo: StoredManifest.byteLimit)
        var manifest = try ManifestSummary(bytes, mediaType: request.headers["Content-Type"])
        var tag: String?
        if let digest = ContentDigest(reference) {
            manifest.digest = ContentDigest(of: bytes, by: digest.algorithm).description
            guard manifest.digest == digest.description else {
                throw RepositoryError(
                    .badRequest, .digestInvalid, "the manifest's digest is \(manifest.digest), not \(digest)")
            }
        } else {
            guard let name = try? ImageReference("registry.local/\(repository):\(reference)"), name.tag == reference
            else { throw RepositoryError(.badRequest, .tagInvalid, "invalid tag: \(reference.prefix(200))") }
            tag = reference
        }
        for child in manifest.manifests where try await index.manifest(child, in: repository) == nil {
            throw RepositoryError(.badRequest, .manifestBlobUnknown, "manifest unknown: push \(child) first")
        }
        guard let digest = ContentDigest(manifest.digest) else { throw Self.unknown(reference, repository) }
        let (content, copy) = (images.content, try copy(of: repository))
        try await images.receiving { [manifest, tag] in
            _ = try await runOnThread(named: "manifest") { try content.write(bytes, as: digest.algorithm) }
            try await copy.hold(digest)
            try await index.put(manifest, as: tag, in: repository)
        }
        var headers: HTTPHeaders = [
            "Location": "/v2/\(PercentCoding.encodePath(repository))/manifests/\(digest)",
            "Docker-Content-Digest": manifest.digest,
        ]
        headers["OCI-Subject"] = manifest.subject
        return HTTPResponse(.created, headers: headers)
    }

    /// Brings what this node lacks from those that have it.
    func copy(of repository: String) throws -> ContentCopy {
        let name = try ImageReference(repository)
        let (index, source, others) = (index, source, others)
        return ContentCopy(name, into: images, sharing: downloads) { content, manifest in
            if content == manifest { return source(name.with(digest: manifest)) }
            // The manifest may be new, and its layers those of others.
            guard let owner = try await index.owner(ofBlob: content.description)?.manifest,
                let digest = ContentDigest(owner.digest)
            else {
                if let uploaded = try await others?.find(content) { return uploaded }
                throw RepositoryError(.badRequest, .manifestBlobUnknown, "blob unknown to registry: \(content)")
            }
            return source(name.with(digest: digest))
        }
    }
}
