import DockerAPI
import Platform
import Synchronization

/// A process that a client wants in a container: known from the wish until some minutes after its end.
final class ExecSession: Sendable {
    /// How far it is.
    enum Phase: Sendable {
        case created
        case starting
        case running(ExecProcess)
        case ended(Int32)
    }

    private struct State {
        var phase = Phase.created
        var size: TerminalSize?
        var endedAt: ContinuousClock.Instant?
        var isKilled = false
    }

    let id: String
    let containerID: String
    let specification: ExecSpecification
    let keys: DetachKeys?
    private let state: Mutex<State>
    private let hasSize = Promise<Void>()

    init(_ specification: ExecSpecification, in containerID: String, keys: DetachKeys?, size: TerminalSize?) {
        self.specification = specification
        id = ExecIdentifier.random(in: containerID)
        self.containerID = containerID
        self.keys = keys
        state = Mutex(State(size: size))
        if size != nil { hasSize.resolve(()) }
    }

    var phase: Phase { state.withLock { $0.phase } }

    /// Whether it ended before then.
    func hasEnded(before instant: ContinuousClock.Instant) -> Bool {
        state.withLock { $0.endedAt.map { $0 < instant } ?? false }
    }

    /// Takes the right to start it, which is given once.
    func claim() throws(EngineError) {
        let phase = state.withLock { state in
            defer { if case .created = state.phase { state.phase = .starting } }
            return state.phase
        }
        switch phase {
        case .created: return
        case .starting, .running: throw EngineError(.conflict, "Error: Exec command \(id) is already running")
        case .ended: throw EngineError(.conflict, "Error: Exec command \(id) has already run")
        }
    }

    func began(_ process: ExecProcess) {
        let size = state.withLock { state in
            if case .starting = state.phase { state.phase = .running(process) }
            return state.size
        }
        // It may have been asked for while the process was being made.
        if let size { process.output?.resize(size) }
    }

    /// Kills the process with its children: now, or as soon as it has started.
    func kill() async {
        let phase = state.withLock { state in
            state.isKilled = true
            return state.phase
        }
        if case .running(let process) = phase { await process.kill() }
    }

    var isKilled: Bool { state.withLock { $0.isKilled } }

    func ended(_ code: Int32) {
        state.withLock { state in
            if case .ended = state.phase { return }
            state.phase = .ended(code)
            state.endedAt = .now
        }
    }

    /// Sets the size of its terminal, now or when it starts.
    func resize(_ size: TerminalSize) throws(EngineError) {
        let phase = state.withLock { state in
            state.size = size
            return state.phase
        }
        hasSize.resolve(())
        switch phase {
        case .created, .starting: return
        case .running(let process): process.output?.resize(size)
        case .ended: throw EngineError(.conflict, "exec session \(id) has ended")
        }
    }

    /// The size of its terminal. Clients of older versions say it only once they are connected: they get a moment for it.
    func size(loop: EventLoop) async -> TerminalSize? {
        if specification.hasTerminal {
            let timer = loop.schedule(after: .milliseconds(50)) { [hasSize] in hasSize.resolve(()) }
            await hasSize.value
            timer.cancel()
        }
        return state.withLock { $0.size }
    }
}

extension ContainerEngine {
    /// As long as Docker keeps a session whose process has ended.
    private static let sessionMemory: Duration = .seconds(300)
    private static let sessionLimit = 4096

    func createExec(
        _ specification: ExecSpecification, in id: String, keys: DetachKeys?, size: TerminalSize?
    ) throws -> ExecSession {
        try refuseExec(id)
        if execSessions.count >= Self.sessionLimit / 4 {
            let limit = ContinuousClock.now - Self.sessionMemory
            execSessions = execSessions.filter { !$0.value.hasEnded(before: limit) }
        }
        if execSessions.count >= Self.sessionLimit {
            execSessions = execSessions.filter { !$0.value.hasEnded(before: .now) }
        }
        guard execSessions.count < Self.sessionLimit else {
            throw EngineError(.conflict, "\(execSessions.count) exec sessions are open already")
        }
        let session = ExecSession(specification, in: id, keys: keys, size: size)
        execSessions[session.id] = session
        tell("exec_create: " + specification.arguments.joined(separator: " "), id, ["execID": session.id])
        return session
    }

    /// Commands in a container that have not ended.
    func openExecSessions(of id: String) -> [String] {
        execSessions.values.filter { session in
            if case .ended = session.phase { false } else { session.containerID == id }
        }.map(\.id).sorted()
    }

    func execSession(_ id: String) throws -> ExecSession {
        guard let session = execSessions[id] else {
            throw EngineError(.notFound, "No such exec instance: \(id.prefix(200))")
        }
        return session
    }

    /// Starts the process of a session that was claimed.
    func start(_ session: ExecSession) async throws -> ExecProcess {
        let (id, arguments) = (session.containerID, session.specification.arguments)
        do {
            let process = try await exec(session.specification, in: id, size: await session.size(loop: loop))
            session.began(process)
            if session.isKilled { await process.kill() }
            tell("exec_start: " + arguments.joined(separator: " "), id, ["execID": session.id])
            // Ends with the process.
            Task {
                let code = await process.end.value
                session.ended(code)
                tell("exec_die", id, ["execID": session.id, "exitCode": "\(code)"])
            }
            return process
        } catch {
            session.ended(StartFailure.exitCode(String(describing: error)))
            throw error
        }
    }
}
