import Glibc
package import HTTP
package import Images
import Platform

/// Read-only access to this node's images by the OCI distribution API: manifests by digest or tag, and blobs with ranges.
package struct DistributionRoutes: Sendable {
    private static let pieceBytes = 256 << 10

    private let images: ImageStore

    package init(images: ImageStore) { self.images = images }

    /// Whether a path belongs to the OCI distribution API.
    package static func serves(_ path: String) -> Bool { DistributionCall(path) != nil }

    /// Answers `GET` and `HEAD` below `/v2/`.
    ///
    /// - Throws: `HTTPError` 404 for another path, 405 for another method.
    package func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        guard let call = DistributionCall(request.path) else { throw HTTPError(.notFound, "page not found") }
        guard request.method == .get || request.method == .head else {
            throw HTTPError(.methodNotAllowed, "images can only be read here")
        }
        switch call.subject {
        case .version: return HTTPResponse(headers: ["Content-Type": "application/json"], body: HTTPBody("{}"))
        case .manifest(let reference):
            return try await manifest(reference, of: call.name, isHead: request.method == .head)
        case .blob(let text):
            guard let digest = ContentDigest(text) else { throw HTTPError(.notFound, "page not found") }
            return try await blob(digest, request)
        case .tags, .upload, .referrers, .catalog: throw HTTPError(.notFound, "page not found")
        }
    }

    private func manifest(_ reference: String, of name: String, isHead: Bool) async throws -> HTTPResponse {
        var digest = ContentDigest(reference)
        if let digest {
            // A list of manifests belongs to the image too, as what its registry calls it.
            if await !images.holds(digest) { _ = try await images.image(named: "\(name)@\(digest)") }
        } else {
            digest = try await images.manifest(of: "\(name):\(reference)").digest
        }
        guard let digest else { throw HTTPError(.notFound, "page not found") }
        let content = images.content
        let bytes = try await runOnThread(named: "manifest") {
            try content.read(digest, limit: StoredManifest.byteLimit)
        }
        var headers: HTTPHeaders = ["Content-Type": Self.mediaType(of: bytes), "Docker-Content-Digest": "\(digest)"]
        if isHead { headers["Content-Length"] = "\(bytes.count)" }
        return HTTPResponse(headers: headers, body: isHead ? .empty : HTTPBody(bytes))
    }

    private struct Document: Decodable {
        struct Entry: Decodable {}
        var mediaType: String?
        var manifests: [Entry]?
    }

    /// As the document says; OCI documents need not.
    private static func mediaType(of bytes: [UInt8]) -> String {
        let document = try? HTTPJSON.decode(Document.self, from: bytes)
        return document?.mediaType ?? (document?.manifests == nil ? MediaType.manifest : MediaType.index)
    }

    /// A blob of this node, or the range of it that is asked for.
    func blob(_ digest: ContentDigest, _ request: HTTPRequest) async throws -> HTTPResponse {
        let path = images.content.path(digest)
        guard images.content.contains(digest), let size = try? Files.size(path) else {
            throw HTTPError(.notFound, "no blob \(digest)")
        }
        var headers: HTTPHeaders = [
            "Content-Type": "application/octet-stream", "Docker-Content-Digest": digest.description,
            "Accept-Ranges": "bytes",
        ]
        var (status, range) = (HTTPStatus.ok, 0..<size)
        if let wanted = request.headers["Range"].flatMap({ ByteRange($0) }) {
            guard let part = wanted.range(of: size) else {
                throw HTTPError(
                    .rangeNotSatisfiable, "blob \(digest) has \(size) bytes",
                    headers: ["Content-Range": "bytes */\(size)"])
            }
            (status, range) = (.partialContent, part)
            headers["Content-Range"] = "bytes \(part.lowerBound)-\(part.upperBound - 1)/\(size)"
        }
        if request.method == .head {
            headers["Content-Length"] = "\(range.count)"
            return HTTPResponse(status, headers: headers)
        }
        let part = range
        let pieces = ThreadedPieces(named: "blob") { put in
            let file = try Files.open(path, O_RDONLY)
            try checked(lseek(file.rawValue, off_t(part.lowerBound), SEEK_SET), "lseek", path)
            var left = part.count
            while left > 0 {
                let bytes = try Files.read(file.rawValue, upTo: min(left, Self.pieceBytes))
                guard !bytes.isEmpty else { throw HTTPError(.internalServerError, "blob \(digest) has become shorter") }
                left -= bytes.count
                try put(bytes)
            }
        }
        return HTTPResponse(status, headers: headers, body: .stream(length: part.count, of: pieces))
    }
}
