import Access
import HTTP
import Model
import Platform

/// Resource usage of containers, and their limits.
extension ContainerRoutes {
    /// Between two samples, as in Docker.
    private static let interval: Duration = .seconds(1)

    func registerResources(in routes: inout APIRoutes) {
        routes.container.get("/containers/{id}/stats", .read(.container, .byLabels)) { try await statistics($0) }
        routes.container.change(.post, "/containers/{id}/update", .write(.container, .all, reach: .possible)) {
            try await update($0)
        }
    }

    private func statistics(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        let isStream = request.query["stream"] == nil || request.query.flag("stream")
        let isOneShot = request.query.flag("one-shot")
        if isStream, isOneShot, request.query["stream"] != nil {
            throw HTTPError(.badRequest, "cannot have stream=true and one-shot=true")
        }
        let first = try await engine.statistics(record.id)
        if isStream, !isOneShot { return Self.stream(record.id, engine) }
        guard record.isAlive, !isOneShot else { return try .json(first) }
        // Shares of processors are those of a span of time.
        try await engine.time.sleep(for: Self.interval)
        var second = try await engine.statistics(record.id)
        second.follow(first)
        return try .json(second)
    }

    private static func stream(_ id: String, _ engine: ContainerEngine) -> HTTPResponse {
        HTTPResponse(
            headers: ["Content-Type": "application/json"],
            body: .stream { writer in
                var former: EngineStatistics?
                // Ends with the client, or when the container is removed.
                while var sample = try? await engine.statistics(id) {
                    if let former { sample.follow(former) }
                    former = sample
                    try await writer.write(try JSON.encode(sample) + [UInt8(ascii: "\n")])
                    try await engine.time.sleep(for: interval)
                }
            })
    }

    private func update(_ request: HTTPRequest) async throws -> HTTPResponse {
        let record = try await find(request)
        try await engine.changeLimits(
            of: record.id, to: try await request.decode(HostSettings.self), within: ReachLimit(request))
        let warnings = engine.limitWarnings(about: try await engine.record(record.id).specification)
        return try .json(["Warnings": warnings])
    }
}
