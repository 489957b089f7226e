import HTTP
import Platform
import Synchronization
import TestSupport

@testable import clusterctl

/// Consul's catalog API with answers that a test sets, blocking queries included, on a unix socket as the daemon has it.
final class StandInCatalog: Sendable {
    private struct State {
        var answers: [String: (json: String, index: UInt64)] = [:]
        var index: UInt64 = 10
        var requests: [String] = []
        var bodies: [String] = []
    }

    private let state = Mutex(State())
    private let loop: EventLoop
    private let server: HTTPServer
    private let directory: TemporaryDirectory
    let address: SocketAddress

    /// - Parameter answers: by path, without `/v1/`. Other paths are not found.
    init(_ answers: [String: String] = [:]) throws {
        directory = try TemporaryDirectory("catalog")
        address = .unix(directory.file("d.sock"))
        loop = try EventLoop(name: "catalog")
        let answer = Mutex<(@Sendable (HTTPRequest) async throws -> HTTPResponse)?>(nil)
        server = HTTPServer(loop: loop) { request in
            guard let answer = answer.withLock({ $0 }) else { throw HTTPError(.serviceUnavailable, "starting") }
            return try await answer(request)
        }
        answer.withLock { $0 = { [weak self] in try await self?.respond(to: $0) ?? HTTPResponse(.serviceUnavailable) } }
        for (path, json) in answers { set(path, json) }
        try server.listen(on: address)
    }

    deinit { loop.stop() }

    /// Sets an answer, and wakes who waits for another one.
    func set(_ path: String, _ json: String) {
        state.withLock { state in
            state.index += 1
            state.answers[path] = (json, state.index)
        }
    }

    var requests: [String] { state.withLock { $0.requests } }
    var bodies: [String] { state.withLock { $0.bodies } }

    private func respond(to request: HTTPRequest) async throws -> HTTPResponse {
        if request.path.hasSuffix("/_ping") { return .text("OK") }
        let path = String(request.path.after(bytes: "/v1/") ?? "")
        let body = String(decoding: try await request.body.collect(upTo: 1 << 20), as: UTF8.self)
        state.withLock { state in
            state.requests.append("\(request.method) \(request.target)")
            if !body.isEmpty { state.bodies.append(body) }
        }
        if request.method == .put { return .text("true") }
        let index = request.query["index"].flatMap { UInt64($0) } ?? 0
        while true {
            guard let answer = state.withLock({ $0.answers[path] }) else {
                return .text("no such path", status: .notFound)
            }
            if answer.index > index {
                return HTTPResponse(headers: ["X-Consul-Index": "\(answer.index)"], body: HTTPBody(answer.json))
            }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    func run(_ words: String...) async -> (status: Int32, output: String, error: String) {
        let recording = RecordingConsole()
        let status = await run(words, recording)
        return (status, recording.output, recording.error)
    }

    /// For commands that go on until they are cancelled.
    func run(_ words: [String], _ recording: RecordingConsole) async -> Int32 {
        await Clusterctl.run(words, environment: ["CLUSTER_HOST": "\(address)"], console: recording.console)
    }

    /// As `/v1/health/service` tells of an instance.
    static func instance(
        _ id: String, node: String, address: String = "", port: Int = 80, status: String = "passing",
        tags: [String] = []
    ) -> String {
        """
        {"Node":{"ID":"","Node":"\(node)","Address":"192.0.2.\(node.last ?? "0")","Meta":{"rack":"a1"}},\
        "Service":{"ID":"\(id)","Service":"web","Tags":[\(tags.map { "\"\($0)\"" }.joined(separator: ","))],\
        "Address":"\(address)","Port":\(port),"Meta":{"weight":"3"}},\
        "Checks":[{"CheckID":"serfHealth","Status":"passing"},{"CheckID":"web","Status":"\(status)"}]}
        """
    }
}
