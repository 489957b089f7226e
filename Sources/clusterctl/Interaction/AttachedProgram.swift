import APIClient
import DockerAPI
import Glibc
import HTTP
import Platform

/// A container's program as this terminal's: attached before it starts, so that nothing of what it prints is lost.
struct AttachedProgram: Sendable {
    /// Signals that are passed on to the program.
    private static let signals: [(number: Int32, name: String)] = [
        (SIGINT, "INT"), (SIGTERM, "TERM"), (SIGHUP, "HUP"), (SIGQUIT, "QUIT"), (SIGUSR1, "USR1"), (SIGUSR2, "USR2"),
    ]

    let session: Session
    let id: String
    let hasTerminal: Bool
    let keys: DetachKeys

    /// Starts the container and returns its exit status; 0 once the user has left it.
    ///
    /// - Parameter start: starts it in another way than by the container's own route.
    func run(
        reads: Bool, streams: [String], passesSignals: Bool, removesItself: Bool,
        start: (() async throws -> Void)? = nil
    ) async throws -> Int32 {
        let stream = try await attach(reads: reads, streams: streams)
        let exit = try await ExitStatusWait(session, id, condition: removesItself ? "removed" : "next-exit")
        do { if let start { try await start() } else { try await ContainerRun.start(id, in: session) } } catch {
            stream.stream.close()
            throw error
        }
        return try await follow(stream, reads: reads, passesSignals: passesSignals, exit)
    }

    /// Attaches to a program that runs, and returns its exit status.
    func join(reads: Bool, passesSignals: Bool) async throws -> Int32 {
        let exit = try await ExitStatusWait(session, id, condition: "not-running")
        let stream = try await attach(reads: reads, streams: [])
        return try await follow(stream, reads: reads, passesSignals: passesSignals, exit)
    }

    private func attach(reads: Bool, streams: [String]) async throws -> ContainerStream {
        var query: [(String, String?)] = [("stream", "1")]
        for name in ["stdin", "stdout", "stderr"]
        where streams.isEmpty || streams.contains(where: { $0.lowercased() == name }) {
            if name != "stdin" || reads { query.append((name, "1")) }
        }
        return try await session.connect(["containers", id, "attach"], query: query, hasTerminal: hasTerminal)
    }

    private func follow(
        _ stream: ContainerStream, reads: Bool, passesSignals: Bool, _ exit: ExitStatusWait
    ) async throws -> Int32 {
        let signals = passesSignals && !hasTerminal ? passSignals() : nil
        defer { signals?.cancel() }
        let end = try await TerminalSession.run(session, isTerminal: hasTerminal && reads) {
            try await resize($0, $1)
        } _: {
            try await stream.run(reads ? session.input : nil, keys: keys, to: session.console)
        }
        if case .detached = end { return 0 }
        return try await exit.status()
    }

    private func resize(_ rows: Int, _ columns: Int) async throws {
        try await session.engine.call(
            .post, ["containers", id, "resize"], query: [("h", "\(rows)"), ("w", "\(columns)")])
    }

    /// Ends when it is cancelled.
    private func passSignals() -> Task<Void, any Error> {
        Task {
            while true {
                let number = try await session.input.signal(Self.signals.map(\.number))
                guard let signal = Self.signals.first(where: { $0.number == number }) else { continue }
                _ = try? await session.engine.call(.post, ["containers", id, "kill"], query: [("signal", signal.name)])
            }
        }
    }
}

/// A container's end, waited for from before its start: it may be over, and removed, at once.
struct ExitStatusWait: Sendable {
    private let response: HTTPResponse

    /// Returns once the daemon watches.
    init(_ session: Session, _ id: String, condition: String) async throws {
        response = try await session.engine.open(
            .post, ["containers", id, "wait"], query: [("condition", condition)])
    }

    func status() async throws -> Int32 {
        let answer = try HTTPJSON.decode(JSONValue.self, from: try await response.body.collect(upTo: 1 << 20))
        if let message = answer["Error"]?["Message"]?.text, !message.isEmpty { throw Failure(message) }
        return Int32(truncatingIfNeeded: answer["StatusCode"]?.integer ?? 0)
    }
}
