import Access
import FoundationEssentials
import Glibc
import HTTP
import Images
import Model
import Platform

/// Files into and out of containers.
extension ContainerRoutes {
    func registerArchives(in routes: inout APIRoutes) {
        routes.container.get("/containers/{id}/archive", .write(.container, .byLabels, reach: .possible)) {
            try await archive($0)
        }
        routes.container.on(.head, "/containers/{id}/archive", .write(.container, .byLabels, reach: .possible)) {
            try await look($0)
        }
        routes.container.on(.put, "/containers/{id}/archive", .write(.container, .byLabels, reach: .possible)) {
            try await unpack($0)
        }
        routes.container.get("/containers/{id}/files", .write(.container, .byLabels, reach: .possible)) {
            try await list($0)
        }
        routes.container.get("/containers/{id}/changes", .write(.container, .byLabels, reach: .never).unaudited) {
            try await changes($0)
        }
        routes.container.get("/containers/{id}/export", .write(.container, .byLabels, reach: .never)) {
            try await export($0)
        }
    }

    private func path(_ request: HTTPRequest) throws -> ContainerPath {
        guard let text = request.query["path"], !text.isEmpty else {
            throw HTTPError(.badRequest, "bad parameter: path cannot be empty")
        }
        return try ContainerPath(text)
    }

    /// The container, the path in it, and what is there, as a header.
    private func find(_ path: ContainerPath, _ request: HTTPRequest) async throws -> (String, HTTPHeaders) {
        let record = try await enter(request)
        do {
            let status = try await engine.withFiles(of: record.id) { try $0.status(of: path) }
            let text = Data(try JSON.encode(EnginePathStatus(status))).base64EncodedString()
            return (record.id, ["Content-Type": "application/x-tar", "X-Docker-Container-Path-Stat": text])
        } catch let error as SystemError {
            throw Self.failure(error, path, request)
        }
    }

    private static func failure(_ error: SystemError, _ path: ContainerPath, _ request: HTTPRequest) -> any Error {
        switch error.errno {
        case ENOENT:
            let id = request.captures["id"] ?? ""
            return HTTPError(.notFound, "Could not find the file \(path.text) in container \(id)")
        case ENOTDIR: return HTTPError(.badRequest, "\(path.text): not a directory")
        case EROFS: return HTTPError(.badRequest, "\(path.text) is on a read-only file system")
        default: return error
        }
    }

    private func look(_ request: HTTPRequest) async throws -> HTTPResponse {
        HTTPResponse(headers: try await find(try path(request), request).1)
    }

    /// Answers with the first 5,000 entries of a directory.
    private func list(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (path, record) = (try path(request), try await enter(request))
        do {
            return try .json(
                await engine.withFiles(of: record.id) { try $0.entries(of: path, limit: 5_000) }.map(
                    EnginePathStatus.init))
        } catch let error as SystemError {
            throw Self.failure(error, path, request)
        }
    }

    private func archive(_ request: HTTPRequest) async throws -> HTTPResponse {
        let path = try path(request)
        let (id, headers) = try await find(path, request)
        await engine.tell("archive-path", id)
        return HTTPResponse(
            headers: headers,
            body: .stream { [engine] writer in
                try await engine.withFileSystem(of: id) { files in
                    try await Self.send(writer) { put in try files.open().archive(path, put) }
                }
            })
    }

    private func export(_ request: HTTPRequest) async throws -> HTTPResponse {
        let container = try await find(request).specification
        await engine.tell("export", container.id)
        return HTTPResponse(
            headers: ["Content-Type": "application/octet-stream"],
            body: .stream { [engine] writer in
                try await engine.withRoot(of: container.id) { root in
                    try await Self.send(writer) { put in
                        try RootDirectory(path: root, users: container.users).archiveContent(put)
                    }
                }
            })
    }

    /// Sends an archive as fast as the client takes it.
    private static nonisolated(nonsending) func send(
        _ writer: HTTPBodyWriter, _ produce: @escaping ThreadedPieces.Producer
    ) async throws {
        for try await piece in ThreadedPieces(named: "archive", produce) { try await writer.write(piece) }
    }

    private func unpack(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await enter(request)
        // The last part is followed as well: the archive goes into what it means.
        let path = try ContainerPath((request.query["path"].map { $0.isEmpty ? $0 : $0 + "/" }) ?? "")
        guard request.query["path"]?.isEmpty == false else {
            throw HTTPError(.badRequest, "bad parameter: path cannot be empty")
        }
        var unpacking = RootDirectory.Unpacking()
        unpacking.keepsKinds = request.query.flag("noOverwriteDirNonDir")
        let wantsOwner = request.query.flag("copyUIDGID")
        let user = record.specification.user
        let settled = unpacking
        do {
            try await engine.withFileSystem(of: record.id) { files in
                try await ThreadFeed.run(named: "unpack", over: request.body) { next in
                    let root = try files.open()
                    var unpacking = settled
                    if wantsOwner, let user { unpacking.owner = try Self.owner(user, root) }
                    guard try root.status(of: path).isDirectory else {
                        throw HTTPError(.badRequest, "extraction point is not a directory")
                    }
                    try Self.refuseReadOnly(root, path)
                    try root.unpack(into: path, unpacking, next)
                }
            }
        } catch {
            if let error = error as? SystemError {
                if error.errno == ENOTDIR { throw HTTPError(.badRequest, "extraction point is not a directory") }
                throw Self.failure(error, path, request)
            }
            throw error
        }
        await engine.tell("extract-to-dir", record.id)
        return HTTPResponse(.ok)
    }

    /// The user of the container's first process, by the container's own files.
    private static func owner(_ user: String, _ root: borrowing RootDirectory) throws -> (UInt32, UInt32) {
        let found = try UserResolver(in: root).resolve(user)
        return (found.uid, found.gid)
    }

    /// Says before anything is read that nothing can be written there.
    private static func refuseReadOnly(_ root: borrowing RootDirectory, _ path: ContainerPath) throws {
        switch try root.readOnlyPart(at: path) {
        case .mount: throw HTTPError(.badRequest, "mounted volume is marked read-only")
        case .root: throw HTTPError(.badRequest, "container rootfs is marked read-only")
        case nil: return
        }
    }

    private func changes(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        let image = try await node.images.image(named: record.image.description)
        let (layers, upper) = (try await node.images.mountableLayers(of: image), engine.paths(record.id).upper)
        return try .json(
            try await runOnThread(named: "changes") { try OverlayChanges.list(upper: upper, layers: layers) })
    }
}

/// The file at a path, as the header `X-Docker-Container-Path-Stat` describes it.
struct EnginePathStatus: Encodable {
    var name: String
    var size: Int64
    /// Go's `os.FileMode`.
    var mode: UInt32
    var modified: Timestamp
    var linkTarget: String

    enum CodingKeys: String, CodingKey {
        case name, size, mode, linkTarget
        case modified = "mtime"
    }

    init(_ status: ContainerPathStatus) {
        name = status.name
        size = status.size
        mode = Self.goMode(status.mode)
        modified = status.modified
        linkTarget = status.linkTarget
    }

    /// Go has bits of its own for what is no permission.
    static func goMode(_ mode: UInt32) -> UInt32 {
        var result = mode & 0o777
        switch mode & S_IFMT {
        case S_IFDIR: result |= 1 << 31
        case S_IFLNK: result |= 1 << 27
        case S_IFBLK: result |= 1 << 26
        case S_IFCHR: result |= 1 << 26 | 1 << 21
        case S_IFIFO: result |= 1 << 25
        case S_IFSOCK: result |= 1 << 24
        default: break
        }
        if mode & S_ISUID != 0 { result |= 1 << 23 }
        if mode & S_ISGID != 0 { result |= 1 << 22 }
        if mode & S_ISVTX != 0 { result |= 1 << 20 }
        return result
    }
}
