import ContainerTestSupport
import Foundation
import HTTP
import Platform
import Synchronization
import TestSupport

@testable import Images

/// A registry on loopback that does what a test tells it to: it may redirect, damage, interrupt and refuse.
final class MockRegistry: Sendable {
    /// Answers a request in place of the registry; nil: as usual.
    typealias Interception = @Sendable (HTTPRequest) async throws -> HTTPResponse?

    struct Seen: Sendable {
        var method: String
        var target: String
        var authorization: String?
        var range: String?
    }

    struct State {
        var blobs: [String: [UInt8]] = [:]
        /// By `repository:tag` and `repository:sha256:...`.
        var manifests: [String: (type: String, bytes: [UInt8])] = [:]
        var uploads: [String: [UInt8]] = [:]
        var requests: [Seen] = []
        var interception: Interception?
    }

    let state = Mutex(State())
    /// Its host and port, as images are named.
    let host: String
    private let server: HTTPServer
    private let loop: EventLoop

    init() throws {
        // Its time stands still: it waits for a slow client as long as that takes.
        let loop = try EventLoop(name: "registry", time: HandClock())
        let handler = Mutex<HTTPHandler?>(nil)
        let server = HTTPServer(loop: loop) { request in
            guard let handler = handler.withLock({ $0 }) else { throw HTTPError(.serviceUnavailable, "starting") }
            return try await handler(request)
        }
        let address = try server.listen(on: .ipv4(IPv4Address(127, 0, 0, 1), 0))
        (self.loop, self.server, host) = (loop, server, "\(address)".replacingOccurrences(of: "tcp://", with: ""))
        let answer: HTTPHandler = { [weak self] request in
            guard let self else { throw HTTPError(.serviceUnavailable, "the test is over") }
            return try await self.answer(request)
        }
        handler.withLock { $0 = answer }
    }

    deinit { loop.stop() }

    func intercept(_ interception: @escaping Interception) { state.withLock { $0.interception = interception } }

    func requests(_ part: String) -> [Seen] {
        state.withLock { $0.requests.filter { "\($0.method) \($0.target)".contains(part) } }
    }

    // MARK: Content

    func add(blob: [UInt8]) -> String {
        let digest = "sha256:\(TarBuilder.digest(blob))"
        state.withLock { $0.blobs[digest] = blob }
        return digest
    }

    /// Adds an image; answers its manifest's digest.
    @discardableResult
    func add(
        _ repository: String, tag: String?, layers: [[UInt8]], diffIDs: [String]? = nil, architecture: String = "amd64"
    ) -> String {
        let ids = (diffIDs ?? layers.map { "sha256:\(TarBuilder.digest($0))" }).map { "\"\($0)\"" }.joined(
            separator: ",")
        let configuration = Array(
            "{\"architecture\":\"\(architecture)\",\"os\":\"linux\",\"config\":{\"Cmd\":[\"sh\"]},\"rootfs\":{\"type\":\"layers\",\"diff_ids\":[\(ids)]}}"
                .utf8)
        let type = "application/vnd.docker.image.rootfs.diff.tar.gzip"
        let entries = layers.map { "{\"mediaType\":\"\(type)\",\"size\":\($0.count),\"digest\":\"\(add(blob: $0))\"}" }
        let config =
            "{\"mediaType\":\"application/vnd.docker.container.image.v1+json\",\"size\":\(configuration.count),\"digest\":\"\(add(blob: configuration))\"}"
        return add(
            manifest:
                "{\"schemaVersion\":2,\"mediaType\":\"\(MediaType.dockerManifest)\",\"config\":\(config),\"layers\":[\(entries.joined(separator: ","))]}",
            type: MediaType.dockerManifest, repository, tag: tag)
    }

    @discardableResult
    func add(manifest text: String, type: String, _ repository: String, tag: String?) -> String {
        let bytes = Array(text.utf8)
        let digest = "sha256:\(TarBuilder.digest(bytes))"
        state.withLock { state in
            state.manifests["\(repository):\(digest)"] = (type, bytes)
            if let tag { state.manifests["\(repository):\(tag)"] = (type, bytes) }
        }
        return digest
    }

    // MARK: Answers

    private func answer(_ request: HTTPRequest) async throws -> HTTPResponse {
        let interception = state.withLock { state in
            state.requests.append(
                Seen(
                    method: request.method.name, target: request.target,
                    authorization: request.headers["Authorization"], range: request.headers["Range"]))
            return state.interception
        }
        if let answer = try await interception?(request) { return answer }
        return try await serve(request)
    }

    /// What a well-behaved registry answers.
    func serve(_ request: HTTPRequest) async throws -> HTTPResponse {
        if request.path == "/v2/" { return HTTPResponse(.ok, body: HTTPBody("{}")) }
        guard request.path.hasPrefix("/v2/") else { return Self.error(.notFound, "NOT_FOUND", "no such page") }
        let path = String(request.path.dropFirst(4))
        if let part = path.range(of: "/manifests/") {
            return try await manifest(request, "\(path[..<part.lowerBound]):\(path[part.upperBound...])")
        }
        if let part = path.range(of: "/blobs/uploads/") {
            return try await upload(request, String(path[..<part.lowerBound]), String(path[part.upperBound...]))
        }
        guard let part = path.range(of: "/blobs/"),
            let blob = state.withLock({ $0.blobs[String(path[part.upperBound...])] })
        else { return Self.error(.notFound, "BLOB_UNKNOWN", "blob unknown to registry") }
        guard let range = request.headers["Range"], let start = Int(range.dropFirst(6).dropLast()) else {
            return HTTPResponse(body: HTTPBody(blob))
        }
        return HTTPResponse(
            HTTPStatus(206), headers: ["Content-Range": "bytes \(start)-\(blob.count - 1)/\(blob.count)"],
            body: HTTPBody(Array(blob[start...])))
    }

    private func manifest(_ request: HTTPRequest, _ key: String) async throws -> HTTPResponse {
        if request.method == .put {
            let bytes = try await request.body.collect(upTo: 4 << 20)
            let type = request.headers["Content-Type"] ?? ""
            state.withLock { $0.manifests[key] = (type, bytes) }
            return HTTPResponse(.created)
        }
        guard let found = state.withLock({ $0.manifests[key] }) else {
            return Self.error(.notFound, "MANIFEST_UNKNOWN", "manifest unknown")
        }
        return HTTPResponse(
            headers: ["Content-Type": found.type, "Docker-Content-Digest": "sha256:\(TarBuilder.digest(found.bytes))"],
            body: HTTPBody(found.bytes))
    }

    /// Uploads have a relative place with a query, as docker's registry gives it.
    private func upload(_ request: HTTPRequest, _ repository: String, _ id: String) async throws -> HTTPResponse {
        let body = try await request.body.collect(upTo: 256 << 20)
        return state.withLock { state in
            if request.method == .post {
                let wanted = request.query["mount"] ?? ""
                if state.blobs[wanted] != nil { return HTTPResponse(.created) }
                let id = Identifier.random()
                state.uploads[id] = []
                return HTTPResponse(
                    .accepted, headers: ["Location": "/v2/\(repository)/blobs/uploads/\(id)?_state=a%2Fb"])
            }
            guard state.uploads[id] != nil, request.query["_state"] == "a/b" else {
                return Self.error(.notFound, "BLOB_UPLOAD_UNKNOWN", "blob upload unknown to registry")
            }
            if request.method != .get { state.uploads[id, default: []] += body }
            let bytes = state.uploads[id] ?? []
            guard request.method == .put else {
                return HTTPResponse(
                    request.method == .get ? .noContent : .accepted,
                    headers: [
                        "Location": "/v2/\(repository)/blobs/uploads/\(id)?_state=a%2Fb",
                        "Range": "0-\(max(0, bytes.count - 1))",
                    ])
            }
            let digest = "sha256:\(TarBuilder.digest(bytes))"
            guard request.query["digest"] == digest else {
                return Self.error(.badRequest, "DIGEST_INVALID", "provided digest did not match uploaded content")
            }
            state.blobs[digest] = bytes
            return HTTPResponse(.created)
        }
    }

    static func error(_ status: HTTPStatus, _ code: String, _ message: String, _ headers: HTTPHeaders = HTTPHeaders())
        -> HTTPResponse
    {
        HTTPResponse(
            status, headers: headers, body: HTTPBody("{\"errors\":[{\"code\":\"\(code)\",\"message\":\"\(message)\"}]}")
        )
    }
}

/// Time that passes at once, and knows how long was slept.
final class HastyTime: TimeSource {
    private let slept = Mutex<[Duration]>([])

    var sleeps: [Duration] { slept.withLock { $0 } }
    var nanoseconds: Int64 { sleeps.reduce(.zero, +).nanoseconds }
    var wall: Timestamp { WallClock.now() }

    func sleep(for duration: Duration) async throws {
        slept.withLock { $0.append(duration) }
        try Task.checkCancellation()
    }
}
