import DockerAPI
import Platform
import Synchronization

/// A client's command in a container, from its creation until some minutes after its end.
final class ExecSession: Sendable {
    enum Phase: Sendable {
        case created
        case starting
        case running(ExecProcess)
        case ended(Int32)
    }

    private struct State {
        var phase = Phase.created
        var size: TerminalSize?
        var endedAt: Duration?
        var isKilled = false
    }

    let id: String
    let containerID: String
    let specification: ExecSpecification
    let keys: DetachKeys?
    private let time: any TimeSource
    private let state: Mutex<State>
    private let hasSize = Promise<Void>()

    init(
        _ specification: ExecSpecification, in containerID: String, keys: DetachKeys?, size: TerminalSize?,
        time: any TimeSource
    ) {
        self.time = time
        self.specification = specification
        id = ExecIdentifier.random(in: containerID)
        self.containerID = containerID
        self.keys = keys
        state = Mutex(State(size: size))
        if size != nil { hasSize.resolve(()) }
    }

    var phase: Phase { state.withLock { $0.phase } }

    /// Whether it had ended at that monotonic time.
    func hadEnded(at instant: Duration) -> Bool {
        state.withLock { $0.endedAt.map { $0 <= instant } ?? false }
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
            state.endedAt = time.monotonic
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
