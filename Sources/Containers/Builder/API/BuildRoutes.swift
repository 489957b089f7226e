package import Access
import DockerAPI
import Engine
import HTTP
import Images
import Model
import Platform

/// The Engine API's routes that make images: builds and commits.
package struct BuildRoutes: Sendable {
    let builder: ImageBuilder
    private let buildKit: BuildKit

    var node: NodeEngine { builder.node }

    package init(builder: ImageBuilder) {
        self.builder = builder
        buildKit = BuildKit(builder: builder)
    }

    /// Adds `/build`, `/commit` and BuildKit's routes to the API.
    package func register(in routes: inout APIRoutes) {
        routes.node.post("/build", .write(.image, .all, reach: .possible)) { try await build($0) }
        routes.node.post("/build/prune", .write(.image, .all, reach: .never)) { try await prune($0) }
        routes.node.change(.post, "/commit", .admin(.cluster, .all)) { try await commit($0) }
        buildKit.register(in: &routes)
    }

    private func build(_ request: HTTPRequest) async throws -> HTTPResponse {
        if BuildKit.isMeant(by: request) { return try await buildKit.build(request) }
        let settings = try BuildRequest(request)
        let source: ImageBuilder.Source
        if let url = settings.remote {
            source = try await builder.load(url: url, for: settings)
        } else {
            source = try await builder.load(archive: request.body, for: settings)
        }
        return HTTPResponse(
            headers: ["Content-Type": "application/json"],
            body: .stream { writer in try await build(source, settings, to: writer) })
    }

    /// Runs a build and streams its progress. The build stops when the client disconnects.
    private nonisolated(nonsending) func build(
        _ source: ImageBuilder.Source, _ request: BuildRequest, to writer: HTTPBodyWriter
    ) async throws {
        do {
            let result = try await builder.build(source) { text in
                if !request.isQuiet { try await writer.write(json: ["stream": text]) }
            }
            let id = result.image.id
            for warning in result.warnings { try await writer.write(json: ["stream": "[Warning] \(warning)\n"]) }
            let ports = (result.image.configuration.execution?.exposedPorts ?? [:]).keys.sorted()
            let summary: [String: String?] = [
                "ID": id.description, "ExposedPorts": ports.isEmpty ? nil : ports.joined(separator: " "),
                "Architecture": result.image.configuration.architecture,
            ]
            try await writer.write(json: ["aux": summary.compactMapValues(\.self)])
            if request.isQuiet { return try await writer.write(json: ["stream": "\(id)\n"]) }
            try await writer.write(json: ["stream": "Successfully built \(id.hex.prefix(12))\n"])
            for name in request.names { try await writer.write(json: ["stream": "Successfully tagged \(name)\n"]) }
        } catch {
            try Task.checkCancellation()
            try await writer.write(json: BuildError(BuildFailure(error)))
        }
    }

    // MARK: The cache

    private func prune(_ request: HTTPRequest) async throws -> HTTPResponse {
        let filters = try PruneFilters(request, now: node.time.wall)
        let (cache, all) = (builder.cache, request.query.flag("all"))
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
