import DockerAPI
import HTTP
import Images
import Platform

/// Blobs, and their uploads.
extension RepositoryRoutes {
    func blob(_ text: String, in repository: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        let digest = try Self.digest(text)
        if !uploads.has(digest) {
            guard let owner = try await index.owner(ofBlob: text), let manifest = ContentDigest(owner.manifest.digest)
            else {
                // A client uploads a blob that is not found, so a push goes on while a manager is silent.
                guard let uploaded = try? await others?.find(digest) else { throw Self.noBlob(text) }
                return try await uploaded.read(digest, request)
            }
            if request.method == .head {
                return HTTPResponse(
                    headers: [
                        "Content-Type": "application/octet-stream", "Docker-Content-Digest": text,
                        "Content-Length": "\(owner.size)", "Accept-Ranges": "bytes",
                    ])
            }
            try await copy(of: repository).blob(digest, size: owner.size, of: manifest)
        }
        return try await DistributionRoutes(images: images).blob(digest, request)
    }

    private static func noBlob(_ digest: String) -> RepositoryError {
        RepositoryError(.notFound, .blobUnknown, "blob unknown to registry: \(digest)")
    }

    func upload(_ id: String?, in repository: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        if let id, let response = try await others?.forward(request, ofUpload: id) { return response }
        switch (id, request.method) {
        case (nil, .post): return try await begin(in: repository, request)
        case (let id?, .get):
            return Self.answer(.noContent, try uploads.place(of: id, in: repository), repository)
        case (let id?, .patch):
            let place = try await uploads.append(
                request.body, to: id, in: repository, from: try Self.start(of: request))
            return Self.answer(.accepted, place, repository)
        case (let id?, .put): return try await finish(id, in: repository, request)
        case (let id?, .delete):
            _ = try uploads.place(of: id, in: repository)
            uploads.cancel(id)
            return HTTPResponse(.noContent)
        default: throw RepositoryError(.methodNotAllowed, .unsupported, "\(request.method) is not supported here")
        }
    }

    /// A blob that is known is not sent again, whatever repository has it.
    private func begin(in repository: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        if let text = request.query["mount"], let digest = ContentDigest(text) {
            let isKnown = uploads.has(digest)
            let owner = isKnown ? nil : try await index.owner(ofBlob: text)
            if isKnown || owner != nil { return Self.created(digest, repository) }
        }
        let place = try await uploads.begin(in: repository, on: others?.ownID)
        guard request.query["digest"] != nil else { return Self.answer(.accepted, place, repository) }
        do { return try await finish(place.id, in: repository, request) } catch {
            // The client does not know its ID, so it cannot go on with it.
            uploads.cancel(place.id)
            throw error
        }
    }

    private func finish(_ id: String, in repository: String, _ request: HTTPRequest) async throws -> HTTPResponse {
        let digest = try Self.digest(request.query["digest"] ?? "")
        _ = try await uploads.append(request.body, to: id, in: repository, from: try Self.start(of: request))
        try await uploads.finish(id, in: repository, as: digest)
        return Self.created(digest, repository)
    }

    /// Where the bytes of a request begin: `Content-Range: 100-199`.
    private static func start(of request: HTTPRequest) throws -> Int64? {
        guard let text = request.headers["Content-Range"] else { return nil }
        let range = text.after(bytes: "bytes ").map(String.init) ?? text
        guard let start = range.cut(byte: "-").before.words.first.flatMap({ Int64($0) }), start >= 0 else {
            throw RepositoryError(.badRequest, .uploadInvalid, "invalid Content-Range: \(text.prefix(100))")
        }
        return start
    }

    private static func created(_ digest: ContentDigest, _ repository: String) -> HTTPResponse {
        HTTPResponse(
            .created,
            headers: [
                "Location": "/v2/\(PercentCoding.encodePath(repository))/blobs/\(digest)",
                "Docker-Content-Digest": "\(digest)",
            ])
    }

    private static func answer(
        _ status: HTTPStatus, _ place: BlobUploads.Place, _ repository: String
    ) -> HTTPResponse {
        HTTPResponse(
            status,
            headers: [
                "Location": "/v2/\(PercentCoding.encodePath(repository))/blobs/uploads/\(place.id)",
                "Range": BlobUploads.range(place.byteCount), "Docker-Upload-Uuid": place.id,
            ])
    }
}
