public import Access
import DockerAPI
import Glibc
import HTTP
package import Images
import Model
import Platform

/// The Engine API's routes for images of this node.
public struct ImageRoutes: Sendable {
    /// Turns the Dockerfile instructions of `docker import --change` into the settings of an image; nil if there are none.
    package typealias ChangeParser = @Sendable ([String]) throws -> ImageConfiguration.Execution?

    private static let filters: Set<String> = ["reference", "dangling", "before", "since"]

    private let node: NodeEngine
    private let parseChanges: ChangeParser
    private var images: ImageStore { node.images }

    package init(node: NodeEngine, parseChanges: @escaping ChangeParser) {
        self.node = node
        self.parseChanges = parseChanges
    }

    /// Adds `/images` to the API.
    public func register(in routes: inout APIRoutes) {
        routes.node.get("/images/json", .read(.image, .all)) { try await list($0) }
        routes.node.post("/images/load", .write(.image, .all, reach: .never)) { try await load($0) }
        routes.node.post("/images/create", .write(.image, .all, reach: .never)) { try await create($0) }
        routes.node.get("/images/get", .read(.image, .all).confidential) {
            try await save($0, $0.query.values(of: "names"))
        }
        routes.node.get("/images/{name...}/get", .read(.image, .all).confidential) {
            try await save($0, [$0.capture("name")])
        }
        routes.node.get("/images/{name...}/json", .read(.image, .all)) { try await inspect($0) }
        routes.node.get("/images/{name...}/history", .read(.image, .all)) { try await history($0) }
        routes.node.change(.post, "/images/{name...}/tag", .write(.image, .all, reach: .never)) { try await tag($0) }
        routes.node.change(.delete, "/images/{name...}", .write(.image, .all, reach: .never)) { try await remove($0) }
    }

    private func list(_ request: HTTPRequest) async throws -> HTTPResponse {
        let selection = try PruneFilters(request, besides: Self.filters, now: node.containers.events.time.wall)
        let (filters, dangling) = (selection.filters, try selection.filters.truth("dangling"))
        var found = await images.list().filter { image in
            (dangling.map { $0 == image.tags.isEmpty } ?? true)
                && selection.match(createdAt: image.createdAt, labels: image.configuration.execution?.labels ?? [:])
        }
        for name in filters["before"] ?? [] {
            let end = try await images.image(named: name).createdAt
            found.removeAll { $0.createdAt >= end }
        }
        for name in filters["since"] ?? [] {
            let start = try await images.image(named: name).createdAt
            found.removeAll { $0.createdAt <= start }
        }
        let summaries = found.map(EngineImageSummary.init)
        guard let patterns = filters["reference"] else { return try .json(summaries) }
        // Clients print a row for each name, and scripts pass the rows to `rmi`: only the names that match are listed.
        let isWanted = { (name: String) in patterns.contains { Self.matches(name, $0) } }
        return try .json(
            summaries.compactMap { image -> EngineImageSummary? in
                var image = image
                (image.tags, image.digests) = (image.tags.filter(isWanted), image.digests.filter(isWanted))
                return image.tags.isEmpty && image.digests.isEmpty ? nil : image
            })
    }

    /// Whether a pattern with `*` and `?` matches a name, with or without the name's tag or digest.
    static func matches(_ name: String, _ pattern: String) -> Bool {
        let end = name.firstIndex(byte: "@") ?? name.lastIndex(byte: ":") ?? name.endIndex
        return fnmatch(pattern, name, FNM_PATHNAME) == 0 || fnmatch(pattern, String(name[..<end]), FNM_PATHNAME) == 0
    }

    private func inspect(_ request: HTTPRequest) async throws -> HTTPResponse {
        try .json(EngineImageDetails(try await images.image(named: request.capture("name"))))
    }

    private func history(_ request: HTTPRequest) async throws -> HTTPResponse {
        let image = try await images.image(named: request.capture("name"))
        let sizes = await images.layerSizes()
        var layers = image.layerIDs[...]
        var steps: [EngineHistoryStep] = []
        for step in (image.configuration.history ?? []).reversed() {
            let id = steps.isEmpty ? image.id.description : "<missing>"
            let size = step.emptyLayer ?? false ? 0 : layers.popLast().flatMap { sizes[$0] } ?? 0
            steps.append(EngineHistoryStep(step, id: id, image: image, size: size))
        }
        return try .json(steps)
    }

    private func tag(_ request: HTTPRequest) async throws -> HTTPResponse {
        guard let repository = request.query["repo"], !repository.isEmpty else {
            throw HTTPError(.badRequest, "missing query parameter 'repo'")
        }
        let tag = request.query["tag"] ?? ""
        let reference = try ImageReference(tag.isEmpty ? repository : "\(repository):\(tag)")
        try await images.tag(request.capture("name"), as: reference)
        let image = try await images.image(named: reference.description)
        node.tell("tag", image, name: reference.description)
        return HTTPResponse(.created)
    }

    private func remove(_ request: HTTPRequest) async throws -> HTTPResponse {
        let force = request.query.flag("force")
        let removal = try await node.removeImage(request.capture("name"), force: force, untagsIfStopped: force)
        return try .json(removal.untagged.map { ["Untagged": $0] } + removal.deleted.map { ["Deleted": $0] })
    }

    // MARK: Content coming in

    private func load(_ request: HTTPRequest) async throws -> HTTPResponse {
        let loaded: [ImageStore.LoadedImage]
        do {
            let limit = ImageLimit(request.headers)
            loaded = try await images.load(request.body) { try limit.checkNaming($0.description) }
        } catch let error as ImageError {
            // As Docker: the answer has begun when the archive is read.
            return try .failure(error.description)
        }
        var lines: [String] = []
        for found in loaded {
            node.tell("load", found.image)
            lines += found.displaced.map { name, id in
                "The image \(name) already exists, renaming the old one with ID \(id) to empty string\n"
            }
            lines += found.names.map { "Loaded image: \($0)\n" }
            if found.names.isEmpty { lines.append("Loaded image ID: \(found.image.id)\n") }
        }
        return try .progress(lines.map { ["stream": $0] })
    }

    private func save(_ request: HTTPRequest, _ names: [String]) async throws -> HTTPResponse {
        guard !names.isEmpty else {
            throw HTTPError(.badRequest, "no image names given in the query parameter 'names'")
        }
        let archive = try await images.archive(of: names)
        // A repository's name may stand for several.
        for name in names { if let image = try? await images.image(named: name) { node.tell("save", image) } }
        return HTTPResponse(
            headers: ["Content-Type": "application/x-tar"],
            body: .stream { writer in for try await piece in archive { try await writer.write(piece) } })
    }

    private func create(_ request: HTTPRequest) async throws -> HTTPResponse {
        let query = request.query
        guard let source = query["fromSrc"], !source.isEmpty else {
            return try await PushPullRoutes(node: node).pull(request)
        }
        guard source == "-" else {
            throw ImageError(
                .unsupported, "images cannot be imported from a URL. Send the archive itself, with fromSrc=-")
        }
        var reference: ImageReference?
        if let repository = query["repo"], !repository.isEmpty {
            let tag = query["tag"] ?? ""
            reference = try ImageReference(tag.isEmpty ? repository : "\(repository):\(tag)")
        }
        let execution = try parseChanges(query.values(of: "changes"))
        let upload = try await Upload.receive(request.body, in: images.uploadDirectory, limit: images.uploadLimit)
        let image = try await images.importRootFileSystem(
            upload.path, reference: reference, execution: execution ?? .init(), message: query["message"])
        node.tell("import", image)
        return try .progress([["status": image.id.description]])
    }
}

/// A step of an image's making, as `GET /images/{name}/history` lists it.
struct EngineHistoryStep: Encodable {
    var id: String
    var created: Int64
    var createdBy: String
    var tags: [String]?
    var size: Int64
    var comment: String

    enum CodingKeys: String, CodingKey {
        case id = "Id"
        case created = "Created"
        case createdBy = "CreatedBy"
        case tags = "Tags"
        case size = "Size"
        case comment = "Comment"
    }

    init(_ step: ImageConfiguration.History, id: String, image: Image, size: Int64) {
        self.id = id
        created = step.created.flatMap { Timestamp($0)?.seconds } ?? image.createdAt.seconds
        createdBy = step.createdBy ?? ""
        tags = id == "<missing>" ? nil : image.tags
        self.size = size
        comment = step.comment ?? ""
    }
}

extension HTTPResponse {
    /// Work that failed after Docker would have begun to tell of it.
    fileprivate static func failure(_ message: String) throws -> HTTPResponse {
        struct Failure: Encodable {
            var errorDetail: [String: String]
            var error: String
        }
        let line = try JSON.encode(Failure(errorDetail: ["message": message], error: message))
        return HTTPResponse(headers: ["Content-Type": "application/json"], body: HTTPBody(line + Array("\r\n".utf8)))
    }

    /// Docker's progress stream: one JSON object a line.
    fileprivate static func progress(_ lines: [[String: String]]) throws -> HTTPResponse {
        var bytes: [UInt8] = []
        for line in lines { bytes += try JSON.encode(line) + Array("\r\n".utf8) }
        return HTTPResponse(headers: ["Content-Type": "application/json"], body: HTTPBody(bytes))
    }
}
