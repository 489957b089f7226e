import HTTP
import Model
import Platform
import Synchronization
import TestSupport

@testable import APIClient
@testable import clusterctl

/// The Engine API's calls for one container, whose program turns lines around: what it reads comes out backwards.
final class StandInContainers: Sendable {
    struct State {
        var created: JSONValue?
        var exec: JSONValue?
        var exitCode: Int64 = 0
        /// What `start` says instead of starting.
        var startFailure: HTTPError?
        var requests: [String] = []
        /// Images of the node; a registry has `far:1` too.
        var images: Set<String> = ["web:1"]
    }

    let state = Mutex(State())
    let address: SocketAddress
    private let server: HTTPServer
    private let directory: TemporaryDirectory
    /// Told when the program ends.
    private let ended = AsyncStream.makeStream(of: Void.self)

    init() throws {
        let directory = try TemporaryDirectory("ctl")
        address = .unix(directory.file("d.sock"))
        self.directory = directory
        let loop = try EventLoop(name: "stand-in")
        let router = Mutex<Router?>(nil)
        server = HTTPServer(loop: loop) { request in
            guard let router = router.withLock({ $0 }) else { throw HTTPError(.serviceUnavailable, "starting") }
            return try await router.respond(to: request)
        }
        let made = routes()
        router.withLock { $0 = made }
        try server.listen(on: address)
    }

    /// Runs one command line; `input` is what its program reads.
    func run(_ words: String..., input: String = "") async -> (status: Int32, output: String, error: String) {
        let recording = RecordingConsole()
        let status = await Clusterctl.run(
            words, environment: ["CLUSTER_HOST": "\(address)"], console: recording.console,
            input: Input(
                isTerminal: false, pieces: ThreadedPieces(named: "input") { try $0(Array(input.utf8)) },
                size: { nil }, resized: { try await Task.sleep(for: .seconds(60)) },
                signal: { _ in
                    try await Task.sleep(for: .seconds(60))
                    return 0
                }))
        return (status, recording.output, recording.error)
    }

    private func note(_ request: HTTPRequest) {
        state.withLock { $0.requests.append("\(request.method) \(request.path)") }
    }

    /// Frames of output for what comes in, then one of errors.
    private func converse(_ request: HTTPRequest) -> HTTPResponse {
        .hijack(request, contentType: "application/vnd.docker.multiplexed-stream") { [ended] stream in
            var all: [UInt8] = []
            while case let bytes = try await stream.read(upTo: 100), !bytes.isEmpty { all += bytes }
            let answer: [UInt8] = all.reversed()
            try await stream.write([1, 0, 0, 0, 0, 0, 0, UInt8(answer.count)] + answer)
            try await stream.write([2, 0, 0, 0, 0, 0, 0, 2] + Array("e\n".utf8))
            ended.continuation.yield()
        }
    }

    private func routes() -> Router {
        var router = Router(prefixes: ["/v{version}"])
        router.post("/containers/create") { [unowned self] request in
            let body = try await request.decode(JSONValue.self)
            let image = body["Image"]?.text ?? ""
            guard state.withLock({ $0.images.contains(image) }) else {
                throw HTTPError(.notFound, "No such image: \(image)")
            }
            state.withLock { $0.created = body }
            return try .json(JSONValue.object(["Id": .string("c1"), "Warnings": .array([])]), status: .created)
        }
        router.post("/images/create") { [unowned self] request in
            note(request)
            let name = request.query["fromImage"] ?? ""
            guard name == "far:1" else { throw HTTPError(.notFound, "manifest for \(name) not found") }
            state.withLock { _ = $0.images.insert(name) }
            return HTTPResponse(body: HTTPBody("{\"status\":\"Status: Downloaded newer image for far:1\"}\r\n"))
        }
        router.post("/containers/c1/attach") { [unowned self] request in converse(request) }
        router.post("/containers/c1/start") { [unowned self] request in
            note(request)
            if let failure = state.withLock({ $0.startFailure }) { throw failure }
            return HTTPResponse(.noContent)
        }
        router.post("/containers/c1/wait") { [unowned self] _ in
            HTTPResponse(
                .ok,
                // A command that is over hears no more of it, and this may be gone then.
                body: .stream { [weak self, ended] writer in
                    for await _ in ended.stream { break }
                    guard let self else { return }
                    try await writer.write(Array("{\"StatusCode\":\(state.withLock { $0.exitCode })}\n".utf8))
                })
        }
        router.post("/containers/web.1/exec") { [unowned self] request in
            let body = try await request.decode(JSONValue.self)
            state.withLock { $0.exec = body }
            return try .json(JSONValue.object(["Id": .string("e1")]), status: .created)
        }
        router.post("/exec/e1/start") { [unowned self] request in
            _ = try await request.decode(JSONValue.self)
            return converse(request)
        }
        router.get("/exec/e1/json") { [unowned self] _ in
            try .json(
                JSONValue.object(["Running": .bool(false), "ExitCode": .integer(state.withLock { $0.exitCode })]))
        }
        return router
    }
}
