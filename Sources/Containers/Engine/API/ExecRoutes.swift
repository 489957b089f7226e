import Access
import DockerAPI
import HTTP
import Model
import Platform

/// The Engine API's routes for processes beside a container's first one.
extension ContainerRoutes {
    func registerExec(in routes: inout APIRoutes) {
        routes.container.post("/containers/{id}/exec", .write(.container, .byLabels, reach: .possible)) {
            try await createExec($0)
        }
        routes.container.post("/exec/{exec}/start", .write(.container, .byLabels, reach: .possible)) {
            try await startExec($0)
        }
        routes.container.get("/exec/{exec}/json", .write(.container, .byLabels, reach: .never).unaudited) { request in
            try .json(EngineExec(try engine.execSessions.find(request.capture("exec"))))
        }
        routes.container.post("/exec/{exec}/resize", .write(.container, .byLabels, reach: .never)) { request in
            try engine.execSessions.find(request.capture("exec")).resize(Self.terminalSize(request))
            return HTTPResponse(.ok)
        }
        // Docker has no such route.
        routes.container.change(.post, "/exec/{exec}/kill", .write(.container, .byLabels, reach: .never)) { request in
            try await engine.execSessions.find(request.capture("exec")).kill()
            return HTTPResponse(.noContent)
        }
    }

    private func createExec(_ request: HTTPRequest) async throws -> HTTPResponse {
        let body = try await request.decode(ExecRequest.self)
        let record = try await enter(request, isPrivilegedCommand: body.isPrivileged == true)
        let command = body.command ?? []
        guard let program = command.first, !program.isEmpty else {
            throw HTTPError(.badRequest, "No exec command specified")
        }
        var specification = ExecSpecification(command)
        specification.environment = body.environment ?? []
        specification.workingDirectory = body.workingDirectory.flatMap { $0.isEmpty ? nil : $0 }
        specification.user = body.user.flatMap { $0.isEmpty ? nil : $0 }
        specification.hasTerminal = body.hasTerminal ?? false
        specification.isPrivileged = body.isPrivileged ?? false
        if body.attachesInput == true { specification.streams.insert(.input) }
        if body.attachesOutput == true { specification.streams.insert(.output) }
        if body.attachesErrors == true { specification.streams.insert(.errors) }
        let keys = try Self.detachKeys(body.detachKeys)
        let session = try await engine.createExec(
            specification, in: record.id, keys: specification.hasTerminal ? keys : nil,
            size: TerminalSize(body.consoleSize))
        return try .json(EngineIdentifier(id: session.id), status: .created)
    }

    private func startExec(_ request: HTTPRequest) async throws -> HTTPResponse {
        let body = try await request.decodeIfPresent(ExecStartRequest.self)
        let (engine, session) = (engine, try engine.execSessions.find(request.capture("exec")))
        try await engine.refuseExec(session.containerID)
        // Another caller may have created the command.
        let container = try await engine.record(session.containerID).specification
        let limit = ReachLimit(request)
        try limit.check(
            await engine.reach(of: container, within: limit, isPrivilegedCommand: session.specification.isPrivileged))
        if body?.isDetached == true {
            try session.claim()
            let process = try await engine.start(session)
            for pipe in [process.output, process.errors].compactMap(\.self) {
                // Nobody is there to read, and a full pipe would hold the program up. Ends with it.
                Task { while let bytes = try? await pipe.read(), !bytes.isEmpty {} }
            }
            return HTTPResponse(.ok)
        }
        if let size = TerminalSize(body?.consoleSize) { try session.resize(size) }
        try session.claim()
        let hasTerminal = session.specification.hasTerminal
        let isFramed = !(body?.isRaw ?? hasTerminal)
        return .hijack(request, contentType: Self.streamType(request, isFramed: isFramed)) { stream in
            let client = ClientConnection(stream, isFramed: isFramed, loop: engine.loop)
            let process: ExecProcess
            do { process = try await engine.start(session) } catch {
                return await client.output.write(.stdout, Array("\(error)\r\n".utf8))
            }
            let input = ClientInput(program: process.input, keys: session.keys) {
                if !hasTerminal { process.input?.close() }
            }
            let isDetached = await client.serve(input) { output in
                async let errors: Void = process.errors?.copy(.stderr, to: output) ?? ()
                await process.output?.copy(.stdout, to: output)
                await errors
                // Who asks how it ended does so when the stream is over.
                session.ended(await process.end.value)
            }
            if isDetached { await engine.tell("exec_detach", session.containerID, ["execID": session.id]) }
        }
    }
}

extension PipeEnd {
    /// Copies what a program writes, to its end.
    fileprivate func copy(_ stream: LogStream, to output: ClientOutput) async {
        while let bytes = try? await read(), !bytes.isEmpty { await output.write(stream, bytes) }
    }
}

/// The body of `POST /containers/{id}/exec` (Engine API `ExecConfig`).
struct ExecRequest: AcceptsWithoutEffect {
    /// The path names the container, and the start says whether to detach.
    static let acceptedWithoutEffect: Set = ["Container", "Detach"]

    var attachesInput: Bool?
    var attachesOutput: Bool?
    var attachesErrors: Bool?
    var detachKeys: String?
    var hasTerminal: Bool?
    var environment: [String]?
    var command: [String]?
    var isPrivileged: Bool?
    var user: String?
    var workingDirectory: String?
    var consoleSize: [Int]?

    enum CodingKeys: String, CodingKey {
        case attachesInput = "AttachStdin"
        case attachesOutput = "AttachStdout"
        case attachesErrors = "AttachStderr"
        case detachKeys = "DetachKeys"
        case hasTerminal = "Tty"
        case environment = "Env"
        case command = "Cmd"
        case isPrivileged = "Privileged"
        case user = "User"
        case workingDirectory = "WorkingDir"
        case consoleSize = "ConsoleSize"
    }
}

/// The body of `POST /exec/{id}/start`.
struct ExecStartRequest: Decodable {
    var isDetached: Bool?
    /// Whether the client reads the output without frames. The command's terminal is chosen when it is created.
    var isRaw: Bool?
    var consoleSize: [Int]?

    enum CodingKeys: String, CodingKey {
        case isDetached = "Detach"
        case isRaw = "Tty"
        case consoleSize = "ConsoleSize"
    }
}

/// `{"Id": ...}`.
struct EngineIdentifier: Encodable {
    var id: String
    enum CodingKeys: String, CodingKey { case id = "Id" }
}

/// The answer to `GET /exec/{id}/json` (Engine API `ExecInspectResponse`).
struct EngineExec: Encodable {
    struct Process: Encodable {
        var program: String
        var arguments: [String]
        var hasTerminal: Bool
        var isPrivileged: Bool
        var user: String?

        enum CodingKeys: String, CodingKey {
            case program = "entrypoint"
            case arguments
            case hasTerminal = "tty"
            case isPrivileged = "privileged"
            case user
        }
    }

    var id: String
    var containerID: String
    var isRunning = false
    /// Null until it has ended. The outer optional keeps the member from being left out.
    var exitCode: Int32?? = .some(nil)
    var process: Process
    var hasInput: Bool
    var hasOutput: Bool
    var hasErrors: Bool
    var canRemove = false
    var detachKeys = ""
    var pid: Int32 = 0

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case containerID = "ContainerID"
        case isRunning = "Running"
        case exitCode = "ExitCode"
        case process = "ProcessConfig"
        case hasInput = "OpenStdin"
        case hasOutput = "OpenStdout"
        case hasErrors = "OpenStderr"
        case canRemove = "CanRemove"
        case detachKeys = "DetachKeys"
        case pid = "Pid"
    }

    init(_ session: ExecSession) {
        let specification = session.specification
        id = session.id
        containerID = session.containerID
        process = Process(
            program: specification.arguments.first ?? "", arguments: Array(specification.arguments.dropFirst()),
            hasTerminal: specification.hasTerminal, isPrivileged: specification.isPrivileged, user: specification.user)
        hasInput = specification.streams.contains(.input)
        hasOutput = specification.streams.contains(.output)
        hasErrors = specification.streams.contains(.errors)
        switch session.phase {
        case .created: break
        // Clients ask as soon as the start is answered, and would take it for finished.
        case .starting: isRunning = true
        case .running(let running): (isRunning, pid) = (true, running.identity?.pid ?? 0)
        case .ended(let code): exitCode = code
        }
    }
}
