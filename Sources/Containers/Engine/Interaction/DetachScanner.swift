import DockerAPI
import Platform
import Synchronization

/// Takes the keys out of what a user types, and lets a single Ctrl-P through when no other key follows soon.
final class DetachScanner: Sendable {
    static let patience: Duration = .milliseconds(300)

    private let keys: Mutex<DetachKeys>
    /// Never flushed, so that the keys also detach when a script pauses between them.
    private let slowKeys: Mutex<DetachKeys>
    private let program: PipeEnd
    private let loop: EventLoop
    private let timer = Mutex<EventLoop.Timer?>(nil)

    init(_ keys: DetachKeys, to program: PipeEnd, loop: EventLoop) {
        self.keys = Mutex(keys)
        slowKeys = Mutex(keys)
        self.program = program
        self.loop = loop
    }

    /// Answers true when the user wants to leave.
    func write(_ bytes: [UInt8]) async throws -> Bool {
        timer.withLock { $0.take() }?.cancel()
        let (passed, isComplete) = keys.withLock { $0.feed(bytes) }
        if slowKeys.withLock({ $0.feed(bytes).isComplete }), !isComplete { return true }
        if !passed.isEmpty { try await program.write(passed) }
        if keys.withLock({ $0.matched > 0 }), !isComplete {
            let later = loop.schedule(after: Self.patience) { [weak self] in self?.giveUp() }
            timer.withLock { $0 = later }
        }
        return isComplete
    }

    private func giveUp() {
        // Under the lock, so that nothing typed later overtakes it.
        keys.withLock { keys in
            let held = keys.flush()
            if !held.isEmpty { program.post(held) }
        }
    }
}
