import Access
import Engine
import GRPC
import HTTP
import Images
import Model
import Platform

/// Answers clients that speak BuildKit's protocol: `docker build` since version 23, `docker buildx` and `docker compose build`.
///
/// A client opens two connections at least. On one it asks for builds, on the other it is asked for files, secrets and logins.
struct BuildKit: Sendable {
    private static let buildField = "buildkit-controlapi-buildid"
    private static let upgrade = "h2c"

    let builder: ImageBuilder
    let sessions: Arrivals<BuildSession>
    /// By the builds that they are for.
    let uploads: Arrivals<LegacyUpload>
    let remoteFolders: RemoteFolders
    private let jobs: Arrivals<SolveJob>
    private let results = BuildResults()

    var node: NodeEngine { builder.node }

    init(builder: ImageBuilder) {
        self.builder = builder
        sessions = Arrivals(loop: builder.node.loop)
        uploads = Arrivals(loop: builder.node.loop)
        remoteFolders = RemoteFolders(loop: builder.node.loop)
        jobs = Arrivals(loop: builder.node.loop)
    }

    func register(in routes: inout APIRoutes) {
        routes.node.post("/session", .write(.image, .all, reach: .never)) { try openSession($0) }
        routes.node.post("/grpc", .write(.image, .all, reach: .possible)) { request in
            try Self.checkUpgrade(request)
            let services = self.services(within: ReachLimit(request))
            return .hijack(request) { await services.serve(HTTP2Connection($0, as: .server)) }
        }
    }

    private static func checkUpgrade(_ request: HTTPRequest) throws(HTTPError) {
        guard request.upgradeProtocol == upgrade else {
            throw HTTPError(.badRequest, "this address needs \"Upgrade: \(upgrade)\"")
        }
    }

    /// The client serves the connection that it opens.
    private func openSession(_ request: HTTPRequest) throws -> HTTPResponse {
        try Self.checkUpgrade(request)
        let kit = self
        return .hijack(request) { stream in try await kit.serve(stream) { request.headers.values(of: $0) } }
    }

    /// Keeps a session until its client ends it.
    private func serve(_ stream: any ByteStream, _ headers: (String) -> [String]) async throws {
        let connection = HTTP2Connection(stream, as: .client)
        let session = try BuildSession(headers, GRPCClient(connection))
        sessions.add(session, as: session.id)
        await connection.run()
        sessions.remove(session.id)
    }

    func session(_ id: String) async throws -> BuildSession {
        guard let session = await sessions.value(id) else {
            throw GRPCStatus(.notFound, "no active session for \(id.prefix(80))")
        }
        return session
    }

    // MARK: Builds

    private func services(within limit: ReachLimit) -> GRPCServer {
        var server = GRPCServer()
        server.answer("/moby.buildkit.v1.Control/Solve") { message, _ in
            try await solve(try SolveRequest(message), within: limit)
        }
        server.on("/moby.buildkit.v1.Control/Status") { try await status($0) }
        server.on("/moby.buildkit.v1.Control/Session") { call in
            try await serve(CallStream(call)) { name in
                call.metadata.filter { $0.name == name.lowercased() }.map(\.value)
            }
        }
        server.answer("/moby.buildkit.v1.Control/Info") { _, _ in WorkerMessages.info }
        server.answer("/moby.buildkit.v1.Control/ListWorkers") { _, _ in
            WorkerMessages.workers(id: node.configuration.engineID)
        }
        registerCache(in: &server)
        registerFiles(in: &server)
        let bridge = "/moby.buildkit.v1.frontend.LLBBridge"
        server.answer("\(bridge)/Ping") { _, call in
            _ = try await job(of: call)
            return WorkerMessages.pong(id: node.configuration.engineID)
        }
        server.answer("\(bridge)/Solve") { message, call in
            let (job, request) = (try await job(of: call), try BridgeSolveRequest(message))
            if let address = request.address { return BridgeSolveRequest.answer(try await look(at: address)) }
            let build = try await build(
                request.frontend, request.options, request.hasDefinition, request.inputs, for: job, within: limit)
            return BridgeSolveRequest.answer(try await job.solve(build))
        }
        // Results are whole from the start.
        server.answer("\(bridge)/Evaluate") { _, call in
            _ = try await job(of: call)
            return []
        }
        server.answer("\(bridge)/Return") { message, call in
            try await job(of: call).finish(try BridgeReturn(message))
            return []
        }
        return server
    }

    private func job(of call: GRPCCall) async throws -> SolveJob { try await job(call.metadata[Self.buildField] ?? "") }

    private func job(_ build: String) async throws -> SolveJob {
        guard let job = await jobs.value(build) else {
            throw GRPCStatus(.notFound, "no such job \(build.prefix(80))")
        }
        return job
    }

    private func build(
        _ frontend: String, _ options: [String: String], _ hasDefinition: Bool, _ inputs: [String: String] = [:],
        for job: SolveJob, within limit: ReachLimit
    ) async throws -> SessionBuild {
        guard !hasDefinition else {
            throw GRPCStatus(.unimplemented, "builds of LLB definitions are not supported yet: use a Dockerfile")
        }
        guard frontend == "dockerfile.v0" else {
            throw GRPCStatus(
                .unimplemented, "the frontend \(frontend.prefix(80)) is not supported yet: use a Dockerfile")
        }
        do {
            var request = try BuildRequest(frontend: options)
            request.options.allowsHostNetwork =
                request.settings.configuration.networkMode == "host"
                || job.request.entitlements.contains("network.host")
            request.cacheImages += job.request.cacheImports.filter { $0.type == "registry" }.compactMap {
                $0.attributes["ref"]
            }
            try request.confine(within: limit)
            var build = SessionBuild(
                builder: builder, request: request,
                session: try await session(job.request.session), trace: job.trace)
            // The others have a meaning that is refused when the Dockerfile needs them.
            build.inputs = inputs.compactMapValues { results[$0] }
            if let remote = build.request.remote ?? inputs["context"] {
                build.unpack = ArchiveUpload.find(remote, build.session) ?? { try await unpack(remote, into: $0) }
            }
            return build
        } catch {
            throw GRPCStatus(failure: error)
        }
    }

    private func solve(_ request: SolveRequest, within limit: ReachLimit) async throws -> [UInt8] {
        let job = SolveJob(request, results, time: node.time)
        let output = try await output(of: request)
        jobs.add(job, as: request.build)
        defer {
            job.trace.end()
            // The client's request for the progress may arrive a little later.
            node.loop.schedule(after: .seconds(10)) { [jobs] in jobs.remove(request.build) }
        }
        let image = try await withThrowingTaskGroup(of: Void.self) { group in
            if !request.frontend.isEmpty || request.hasDefinition {
                group.addTask {
                    do {
                        let build = try await build(
                            request.frontend, request.options, request.hasDefinition, for: job, within: limit)
                        job.finish(.result(try await job.solve(build)))
                    } catch {
                        job.finish(.failure(GRPCStatus(describing: error)))
                    }
                }
            }
            return try await job.run(output)
        }
        guard let image, case .image(let names) = output else { return [] }
        let id = image.id.description
        let facts = [
            "containerimage.digest": id, "containerimage.config.digest": id,
            "image.name": names.map(\.description).joined(separator: ","),
        ]
        return ProtobufWriter.message { $0.map(1, facts) }
    }

    /// The result that a client wants of its build; nil for none.
    private func output(of request: SolveRequest) async throws -> SolveJob.Output? {
        if let kind = request.cacheExports.first(where: { $0 != "inline" }) {
            throw GRPCStatus(.unimplemented, "writing the cache to \(kind.prefix(40)) is not supported yet")
        }
        guard request.outputs.count <= 1 else {
            throw GRPCStatus(.unimplemented, "several outputs of one build are not supported yet")
        }
        guard let output = request.outputs.first, !output.type.isEmpty else { return nil }
        if ["local", "tar"].contains(output.type) {
            return .files(
                FileOutput(
                    isArchive: output.type == "tar", session: try await session(request.session),
                    scratchDirectory: builder.scratchDirectory))
        }
        guard ["moby", "image"].contains(output.type) else {
            throw GRPCStatus(
                .unimplemented, "the output type \(output.type.prefix(40)) is not supported yet: use image")
        }
        do {
            let names = (output.attributes["name"] ?? "").split(byte: ",")
            return .image(try names.map { try ImageReference(String($0)).withDefaultTag })
        } catch {
            throw GRPCStatus(.invalidArgument, String(describing: error))
        }
    }

    private func status(_ call: GRPCCall) async throws {
        var (reader, build) = (ProtobufReader(try await call.onlyMessage()), "")
        while let field = try reader.next() { if field.number == 1 { build = try field.text() } }
        let trace = try await job(build).trace
        // Nobody else reads it.
        defer { trace.abandon() }
        while let message = await trace.next() { try await call.send(message) }
    }
}
