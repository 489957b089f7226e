import Glibc
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Proxy

@Suite(.timeLimit(.minutes(15))) struct HAProxyProcessTests {
    /// The state of HAProxy's processes at one moment of a reload. Worker 10 is the one from before.
    struct Phase: Sendable {
        var reloads = 1
        var listed: Int?
        var former: Int?
        var isFormerStopping = false
        /// The worker that answers on the shared socket.
        var active: Int

        func response(to command: String) -> String {
            switch command {
            case "show proc; quit":
                "1 master \(reloads) [failed: 0]\n# workers\n" + (listed.map { "\($0) worker 0\n" } ?? "")
                    + (former.map { "# old workers\n\($0) worker 1\n" } ?? "")
            case "show info": "Name: HAProxy\nPid: \(active)\n"
            case "@!10 show info; quit": "Pid: 10\nStopping: \(isFormerStopping ? 1 : 0)\n"
            default: ""
            }
        }
    }

    /// Plays HAProxy. After `reload`, each `show proc` moves on to the next phase.
    private final class Script: Sendable {
        let state: Mutex<(current: Phase, rest: [Phase], isReloading: Bool)>

        init(_ phases: [Phase]) { state = Mutex((Phase(reloads: 0, listed: 10, active: 10), phases, false)) }

        func respond(to command: String) -> String {
            state.withLock { state in
                if command == "reload" { state.isReloading = true }
                if command == "show proc; quit", state.isReloading, !state.rest.isEmpty {
                    state.current = state.rest.removeFirst()
                }
                return state.current.response(to: command)
            }
        }
    }

    /// - Returns: the number of phases that had not begun when the reload returned.
    private func reload(through phases: [Phase]) async throws -> Int {
        let directory = try TemporaryDirectory()
        let path: String = directory.path
        let loop = try EventLoop(name: "haproxy")
        defer { loop.stop() }
        let script = Script(phases)
        let listeners: [SocketListener] = try [ProxyFiles.masterSocket, ProxyFiles.workerSocket].map { name in
            try SocketListener(on: .unix("\(path)/\(name)"), loop: loop) { stream in
                Task {
                    let command = String(decoding: (try? await stream.read(upTo: 100)) ?? [], as: UTF8.self)
                    try? await stream.write(Array(script.respond(to: command.trimmed).utf8))
                    stream.close()
                }
            }
        }
        defer { for listener in listeners { listener.close() } }
        try await HAProxyProcess(directory: path, pid: getpid()).reload(RuntimeAPI(directory: path, loop: loop))
        _ = consume directory
        return script.state.withLock { $0.rest.count }
    }

    /// HAProxy 2.6 lists a worker when it is ready. 3.2 lists it at once, and both workers share the socket for a moment.
    private static let successes: [[Phase]] = [
        [Phase(reloads: 0, listed: 10, active: 10), Phase(listed: 11, active: 11)],
        [
            Phase(listed: 11, former: 10, active: 10), Phase(listed: 11, former: 10, active: 11),
            Phase(listed: 11, former: 10, isFormerStopping: true, active: 11),
        ],
    ]

    /// After a refusal, HAProxy 2.6 lists the previous worker as the current one, and 3.2 lists none.
    private static let refusals: [[Phase]] = [
        [Phase(listed: 10, active: 10)], [Phase(listed: 11, former: 10, active: 10), Phase(former: 10, active: 10)],
    ]

    @Test(arguments: successes) func reloadReturnsOnceOnlyTheNewWorkerTakesCommands(phases: [Phase]) async throws {
        #expect(try await reload(through: phases) == 0)
    }

    /// HAProxy 3.2 then skips the `quit` that follows, and keeps the connection open.
    @Test func commandForAWorkerThatHasExitedDoesNotWait() async throws {
        let directory = try TemporaryDirectory()
        let loop = try EventLoop(name: "haproxy")
        defer { loop.stop() }
        let master = try SocketListener(on: .unix("\(directory.path)/\(ProxyFiles.masterSocket)"), loop: loop) {
            stream in
            Task {
                while (try? await stream.read(upTo: 100))?.isEmpty == false {
                    try? await stream.write(Array("Can't find the target PID matching the prefix '@!10'\n".utf8))
                }
                stream.close()
            }
        }
        defer { master.close() }
        #expect(try await RuntimeAPI(directory: directory.path, loop: loop).statistics(ofFormer: 10).isEmpty)
        _ = consume directory
    }

    @Test(arguments: refusals) func refusedConfigurationIsReported(phases: [Phase]) async {
        await #expect(throws: HAProxyProcess.Refusal.self) { try await reload(through: phases) }
    }
}
