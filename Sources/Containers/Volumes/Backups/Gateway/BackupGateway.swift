import Engine
package import HTTP
package import Model
import Platform
import Synchronization

/// A manager's service for workers that may only add backups. It checks their requests, and has rclone carry them out at the target.
package final class BackupGateway: Sendable {
    /// The requests that one worker's restic makes at once. The manager holds each upload in memory.
    static let connections = 2

    private enum Limits {
        /// restic's packs have 16 MiB, and a few more if their last blob is large.
        static let fileBytes = 64 << 20
        /// rclone ends after this time without a request.
        static let idle: Duration = .seconds(600)
    }

    private struct State {
        var server: RcloneServer?
        var check: (repository: BackupRepository, value: UploadCheck)?
        var idle: EventLoop.Timer?
        /// The limit of concurrent uploads for each node ID.
        var uploads: [String: Gate] = [:]
    }

    private let host: VolumeHost
    private let loop: EventLoop
    private let state = Mutex(State())
    private let starting = Gate(width: 1)

    init(host: VolumeHost, loop: EventLoop) {
        self.host = host
        self.loop = loop
    }

    /// The password of restic at its node's port to the gateway. It keeps the node's other users out.
    static func password(for repository: BackupRepository) -> String {
        Digest.hex(Digest.sha256("gateway \(repository.key.password)"))
    }

    /// Writes a file, lists it and reads it back as workers do. The file is a pack that no index names, and is deleted afterwards.
    package func check(_ repository: BackupRepository) async throws {
        let content = randomBytes(1_024)
        let name = Digest.hex(Digest.sha256(content))
        let server = try await server(for: repository)
        try await server.store(content, as: name, in: "data")
        let part = try await server.send(HTTPRequest(.get, "/data/\(name)", headers: ["Range": "bytes=24-1023"]))
            .body.collect(upTo: Limits.fileBytes)
        let keys = try await server.send(
            HTTPRequest(.get, "/keys/", headers: ["Accept": "application/vnd.x.restic.rest.v2"])
        ).body.collect(upTo: Limits.fileBytes)
        guard part == Array(content[24...]),
            String(decoding: keys, as: UTF8.self).cut(bytes: repository.key.id ?? "name").after != nil
        else {
            throw EngineError(.runtime, "rclone on the leader cannot read \(repository.url): \(server.lastMessage)")
        }
        try await server.delete(name, in: "data")
    }

    /// Ends rclone, which removes its keys. The next request starts it again.
    package func stop() { state.withLock { $0 = State() } }

    /// Answers a worker that has proved who it is.
    package func respond(to request: HTTPRequest, in repository: BackupRepository, with access: BackupAccess)
        async throws
        -> HTTPResponse
    {
        let login = RcloneServer.authorization(Self.password(for: repository))
        guard Digest.constantTimeEqual(Array((request.headers["Authorization"] ?? "").utf8), Array(login.utf8)) else {
            throw HTTPError(.unauthorized, "the node has the key of another target")
        }
        let call = try GatewayCall(request.method, request.target, onlyLocks: access == .locks)
        if access != .restore, call.method == .get, call.folder == "data", let name = call.name {
            try await uploadCheck(for: repository).treePacks.require(name) { count in
                let request = HTTPRequest(.get, call.path, headers: ["Range": "bytes=-\(count)"])
                let response = try await forward(request, in: repository)
                let bytes = try await response.body.collect(upTo: Limits.fileBytes)
                guard response.status.isSuccess else { throw HTTPError(response.status, "the pack cannot be read") }
                return bytes
            }
        }
        guard call.method == .post, let name = call.name else {
            var passed = HTTPRequest(call.method, call.path)
            for name in ["Accept", "Range"] { passed.headers[name] = request.headers[name] }
            return try await forward(passed, in: repository)
        }
        let turn = state.withLock { state in
            let turn = state.uploads[request.peer.nodeID ?? ""] ?? Gate(width: Self.connections)
            state.uploads[request.peer.nodeID ?? ""] = turn
            return turn
        }
        await turn.enter()
        defer { turn.leave() }
        // rclone takes any error of the target for a missing file, and then overwrites. With the right digest, that changes nothing.
        let content = try await request.body.collect(upTo: Limits.fileBytes)
        let check = try await uploadCheck(for: repository)
        let fingerprint = try await runOnThread(named: "backup-check") {
            do { return try check.verify(content, named: name, in: call.folder) } catch {
                Logger("backups").warning(
                    "the upload of a worker is refused", ["file": call.path, "error": "\(error)"])
                throw HTTPError(.badRequest, "the file is refused: \(error)")
            }
        }
        try await server(for: repository).store(content, as: name, in: call.folder)
        if let fingerprint { check.note(pack: name, fingerprint: fingerprint) }
        return HTTPResponse(.ok)
    }

    private func forward(_ request: HTTPRequest, in repository: BackupRepository) async throws -> HTTPResponse {
        var answer = try await server(for: repository).send(request)
        if request.path == "/config", !answer.status.isSuccess {
            // A running rclone answers 404 for any error of the target. A new one fails with the cause.
            state.withLock { $0.server = nil }
            answer = try await server(for: repository).send(request)
        }
        // restic takes a pack that is not found for damage.
        if answer.status == .notFound, request.path.hasPrefix(bytes: "/data/"),
            try await !server(for: repository).send(HTTPRequest(.head, "/config")).status.isSuccess
        {
            throw HTTPError(.badGateway, "the leader cannot reach \(repository.url)")
        }
        var response = HTTPResponse(answer.status, body: answer.body)
        for name in ["Content-Type", "Content-Range", "Content-Length"] {
            response.headers[name] = answer.headers[name]
        }
        return response
    }

    private func uploadCheck(for repository: BackupRepository) async throws -> UploadCheck {
        await starting.enter()
        defer { starting.leave() }
        // Other settings for the same repository must not make it forget the packs of a running backup.
        if let known = state.withLock({ $0.check }), known.repository.url == repository.url,
            known.repository.key == repository.key
        {
            return known.value
        }
        let key = try await Restic(repository: repository, host: host, loop: loop).masterKey()
        let check = UploadCheck(try ResticCipher(masterKey: key))
        state.withLock { $0.check = (repository, check) }
        return check
    }

    /// The running rclone, or a new one if it has ended or serves other settings.
    private func server(for repository: BackupRepository) async throws -> RcloneServer {
        await starting.enter()
        defer { starting.leave() }
        let running = state.withLock { $0.server }.flatMap { $0.serves(repository) ? $0 : nil }
        let server = if let running { running } else { try await RcloneServer(repository, host: host, loop: loop) }
        state.withLock { state in
            state.server = server
            state.idle?.cancel()
            state.idle = loop.schedule(after: Limits.idle) { [weak self] in self?.stop() }
        }
        return server
    }
}
