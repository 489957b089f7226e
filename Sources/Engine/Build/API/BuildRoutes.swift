import Access
import DockerAPI
import Glibc
import HTTP
import Images
import Model
import Platform

/// The Engine API's routes that make images: builds and commits.
struct BuildRoutes: Sendable {
    /// Bytes of a Dockerfile that is sent.
    private static let fileLimit = 2 << 20

    let node: NodeEngine
    let workplace: BuildWorkplace
    private let buildKit: BuildKit

    init(node: NodeEngine) {
        self.node = node
        workplace = node.workplace
        buildKit = BuildKit(node: node, workplace: workplace)
    }

    /// Adds `/build` and `/commit` to the API.
    func register(in routes: inout APIRoutes) {
        routes.node.post("/build", .write(.image, .all, reach: .possible)) { try await build($0) }
        routes.node.post("/build/prune", .write(.image, .all, reach: .never)) { try await prune($0) }
        routes.node.change(.post, "/commit", .admin(.cluster, .all)) { try await commit($0) }
        buildKit.register(in: &routes)
    }

    private func build(_ request: HTTPRequest) async throws -> HTTPResponse {
        if BuildKit.isMeant(by: request) { return try await buildKit.build(request) }
        let wish = try BuildRequest(request)
        let workshop = workplace.workshop
        let context = try await runOnThread(named: "build") { try BuildContext(in: workshop) }
        if let remote = wish.remote {
            try await RemoteContext(address: remote, node: node, workshop: workshop).unpack(into: context)
        } else {
            try await ThreadFeed.run(named: "build-context", over: request.body) { next in try context.unpack(next) }
        }
        let (path, name) = (context.path, wish.dockerfile)
        let bytes = try await runOnThread(named: "build") {
            let bytes = try RootDirectory(path: path).contents(of: name, limit: Self.fileLimit)
            try context.removeUnwanted(name)
            return bytes
        }
        guard let bytes else { throw HTTPError(.badRequest, "Cannot locate specified Dockerfile: \(name.prefix(200))") }
        let file: Dockerfile
        // Clients that read it from elsewhere give it a name of their own.
        let shown = name.hasPrefix(".dockerfile.") ? "Dockerfile" : name
        do { file = try Dockerfile(bytes, file: shown) } catch { throw HTTPError(.badRequest, error.description) }
        let build = ImageBuild(node: node, workplace: workplace, request: wish, context: context, file: file)
        return HTTPResponse(
            headers: ["Content-Type": "application/json"],
            body: .stream { writer in try await Self.run(build, to: writer) })
    }

    /// Tells of a build while it runs. It ends with the connection.
    private static nonisolated(nonsending) func run(_ build: ImageBuild, to writer: HTTPBodyWriter) async throws {
        do {
            let plan = try await build.plan { name in
                let image = try await build.image(name) { text in
                    if !build.request.isQuiet { try await writer.write(json: ["stream": text]) }
                }
                return BuildBase(image)
            }
            let count = plan.graph.instructions.count
            let progress = BuildProgress(
                plan.graph.instructions.enumerated().map { "Step \($0 + 1)/\(count) : \($1.text)\n" })
            // Beside the one that sends what it says. Awaited below, and cancelled with it.
            let work = Task {
                defer { progress.end() }
                return try await build.run(plan, progress) { _ in build.request.names }
            }
            let image = try await withTaskCancellationHandler {
                do {
                    while let text = await progress.next() {
                        if !build.request.isQuiet { try await writer.write(json: ["stream": text]) }
                    }
                } catch {
                    // Nobody listens any more.
                    progress.abandon()
                    work.cancel()
                    _ = try? await work.value
                    throw error
                }
                return try await work.value
            } onCancel: {
                progress.abandon()
                work.cancel()
            }
            if let image { try await finish(build.request, plan.graph, image, to: writer) }
        } catch {
            try Task.checkCancellation()
            try await writer.write(json: BuildError(BuildFailure(error)))
        }
    }

    private static nonisolated(nonsending) func finish(
        _ request: BuildRequest, _ graph: BuildGraph, _ image: Image, to writer: HTTPBodyWriter
    ) async throws {
        for warning in graph.warnings { try await writer.write(json: ["stream": "[Warning] \(warning)\n"]) }
        try await writer.write(json: ["aux": ["ID": image.id.description]])
        if request.isQuiet { return try await writer.write(json: ["stream": "\(image.id)\n"]) }
        try await writer.write(json: ["stream": "Successfully built \(image.id.hex.prefix(12))\n"])
        for name in request.names { try await writer.write(json: ["stream": "Successfully tagged \(name)\n"]) }
    }

    // MARK: The cache

    private func prune(_ request: HTTPRequest) async throws -> HTTPResponse {
        let filters = try PruneFilters(request)
        let (cache, all) = (workplace.cache, request.query.flag("all"))
        let storage = max(0, try request.query.integer("keep-storage").map(Int64.init) ?? 0)
        let removed = try await runOnThread(named: "build-prune") {
            var kept = storage
            return cache.remove { item in
                // What an image has as well takes no space; it goes with --all.
                guard all || !item.isShared, filters.match(createdAt: item.usedAt, labels: [:]) else { return false }
                kept -= item.bytes
                return kept < 0 || item.bytes == 0
            }
        }
        return try .json(EnginePruned(key: "CachesDeleted", deleted: removed.ids, reclaimed: removed.bytes))
    }
}

/// The last line of a build that has failed.
struct BuildError: Encodable {
    struct Detail: Encodable {
        var code: Int32
        var message: String
    }

    var errorDetail: Detail
    var error: String

    init(_ failure: BuildFailure) {
        error = failure.description
        errorDetail = Detail(code: failure.exitCode, message: failure.description)
    }
}
