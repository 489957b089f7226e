import Access
import DockerAPI
import HTTP
import Model
import Platform

/// Talking to a container: its streams, its terminal, its end and its processes.
extension ContainerRoutes {
    func registerInteraction(in routes: inout APIRoutes) {
        routes.container.post("/containers/{id}/attach", .write(.container, .byLabels, reach: .possible)) {
            try await attach($0)
        }
        routes.container.get("/containers/{id}/attach/ws", .write(.container, .byLabels, reach: .possible)) { request in
            // A WebSocket's messages are the program's bytes: stdout and stderr are not told apart.
            try .webSocket(request, try await conversation(request, isFramed: false))
        }
        routes.container.post("/containers/{id}/resize", .write(.container, .byLabels, reach: .never)) { request in
            try await engine.resize(try await find(request).id, to: Self.terminalSize(request))
            return HTTPResponse(.ok)
        }
        routes.container.post("/containers/{id}/wait", .write(.container, .byLabels, reach: .never)) {
            try await wait($0)
        }
        routes.container.get("/containers/{id}/top", .read(.container, .byLabels)) { request in
            try .json(try await engine.processes(try await find(request).id, arguments: "-ef"))
        }
        // The options of ps can show the environment. The gate sends a GET with options here if its caller may use `exec`.
        routes.container.post("/containers/{id}/top", .write(.container, .byLabels, reach: .possible)) { request in
            try .json(
                try await engine.processes(try await enter(request).id, arguments: request.query["ps_args"] ?? "-ef"))
        }
        routes.container.get("/containers/{id}/logs", .read(.container, .byLabels)) { try await logs($0) }
    }

    /// The query's `h` and `w`.
    static func terminalSize(_ request: HTTPRequest) throws -> TerminalSize {
        guard let rows = try request.query.integer("h").flatMap({ UInt16(exactly: $0) }),
            let columns = try request.query.integer("w").flatMap({ UInt16(exactly: $0) })
        else { throw HTTPError(.badRequest, "h and w must be numbers from 0 to 65535") }
        return TerminalSize(rows: rows, columns: columns)
    }

    /// Nil for Docker's own keys.
    static func detachKeys(_ text: String?) throws -> DetachKeys {
        guard let text, !text.isEmpty else { return .standard }
        guard let keys = DetachKeys(text) else {
            throw HTTPError(.badRequest, "Invalid detach keys (\(text.prefix(80))) provided")
        }
        return keys
    }

    /// The content type of a raw stream: only clients that upgrade, and know of frames, are told that it has them.
    static func streamType(_ request: HTTPRequest, isFramed: Bool) -> String {
        isFramed && request.upgradeProtocol != nil && knowsMultiplexed(request.captures["version"])
            ? RawStreamFrame.contentType : RawStreamFrame.rawContentType
    }

    private func attach(_ request: HTTPRequest) async throws -> HTTPResponse {
        let isFramed = try await !find(request).specification.hasTerminal
        return .hijack(
            request, contentType: Self.streamType(request, isFramed: isFramed),
            try await conversation(request, isFramed: isFramed))
    }

    /// Connects a client with the container's own streams, as the request's query says.
    private func conversation(_ request: HTTPRequest, isFramed: Bool) async throws -> HTTPResponse.Takeover {
        let record = try await enter(request)
        let (query, specification, engine) = (request.query, record.specification, engine)
        let keys = try Self.detachKeys(query["detachKeys"])
        var streams: ExecSpecification.Streams = []
        if query.flag("stdout") { streams.insert(.output) }
        if query.flag("stderr") { streams.insert(.errors) }
        let takesInput = query.flag("stdin") && specification.isStdinOpen
        let promise = query.flag("stream") ? try await engine.streams(of: record.id) : nil
        let wantsLogs = query.flag("logs")
        // What is written from now on comes over the connection.
        let now = engine.time.wall
        await engine.tell("attach", record.id)
        return { [streams] stream in
            let client = ClientConnection(stream, isFramed: isFramed, loop: engine.loop)
            let replay = { @Sendable (until: Timestamp?) async in
                if wantsLogs { await Self.replay(engine, record.id, streams, until: until, to: client.output) }
            }
            guard let promise else { return await replay(nil) }
            let connection = await withTaskCancellationHandler {
                await promise.value
            } onCancel: {
                promise.resolve(nil)
            }
            guard let connection else { return await replay(nil) }
            var input = ClientInput()
            if takesInput {
                input = ClientInput(program: connection.input, chunk: MonitorConnection.inputLimit)
                if specification.hasTerminal { input.keys = keys }
                if specification.closesInput { input.end = { connection.input.endWriting() } }
            }
            let keepsOpen = specification.closesInput && !takesInput
            let isDetached = await client.serve(input) { output in
                await connection.copy(streams, to: output, keepsOpen: keepsOpen) { await replay(now) }
            }
            if isDetached { await engine.tell("detach", record.id) }
        }
    }

    /// Writes what the log has, up to an instant or all.
    private static func replay(
        _ engine: ContainerEngine, _ id: String, _ streams: ExecSpecification.Streams, until: Timestamp?,
        to output: ClientOutput
    ) async {
        let options = LogOptions(
            stdout: streams.contains(.output), stderr: streams.contains(.errors), until: until)
        var cursor = engine.logReader(id).cursor(options) { true }
        while let lines = try? await cursor.next() {
            var frames: [UInt8] = []
            for line in lines {
                output.frame(
                    line.stream, line.isPartial ? line.bytes : line.bytes + [UInt8(ascii: "\n")], into: &frames)
            }
            await output.write(frames)
        }
    }

    /// The answer's head goes out at once: `docker run` starts the container only then.
    private func wait(_ request: HTTPRequest) async throws -> HTTPResponse {
        let condition = request.query["condition"].flatMap { $0.isEmpty ? nil : $0 } ?? "not-running"
        guard let condition = ContainerEngine.WaitCondition(rawValue: condition) else {
            throw HTTPError(.badRequest, "invalid condition: \"\(condition.prefix(80))\"")
        }
        let record = try await find(request)
        let (engine, end) = (engine, try await engine.end(of: record.id, condition))
        return HTTPResponse(
            headers: ["Content-Type": "application/json"],
            body: .stream { writer in try await writer.write(json: EngineExit(statusCode: await end(engine))) })
    }
}

/// The answer to `POST /containers/{id}/wait`.
struct EngineExit: Encodable {
    var statusCode: Int32
    /// Always null.
    var error: String?? = .some(nil)

    enum CodingKeys: String, CodingKey {
        case statusCode = "StatusCode"
        case error = "Error"
    }
}
