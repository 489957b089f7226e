import GRPC
import Images
import Platform
import Synchronization

/// The progress of a build, as BuildKit's clients show it: steps with their output and counts.
///
/// Source: moby/buildkit, api/services/control/control.proto, `StatusResponse`.
final class BuildTrace: BuildOutput {
    /// Names a step.
    struct Step: Sendable, Hashable { fileprivate var place: Int }

    private struct Entry {
        var name: String
        var digest: String
        var started: Timestamp?
        var completed: Timestamp?
        var wasCached = false
        var error = ""
    }

    private struct State {
        var steps: [Entry] = []
        /// Progress that nobody has read yet, as a `StatusResponse`.
        var waiting = ProtobufWriter()
        var hasReader = false
        var hasEnded = false
        /// Whether the reader has left.
        var isAbandoned = false
        var sleepers: [CheckedContinuation<Void, Never>] = []
    }

    private enum Field {
        static let step = 1
        static let count = 2
        static let output = 3
        static let warning = 4
    }

    /// Bytes that may wait to be read. Then the program that says more waits.
    private static let limit = 1 << 20

    private let id: String
    private let time: any TimeSource
    private let state = Mutex(State())

    /// - Parameter id: of the build; clients may show several at a time.
    init(_ id: String, time: any TimeSource) {
        self.id = id
        self.time = time
    }

    /// The time of day by the clock that the trace uses.
    var now: Timestamp { time.wall }

    private func change(_ body: (inout State) -> Void) {
        let sleepers = state.withLock { state in
            body(&state)
            if state.isAbandoned { state.waiting = ProtobufWriter() }
            defer { state.sleepers = [] }
            return state.sleepers
        }
        for sleeper in sleepers { sleeper.resume() }
    }

    // MARK: Telling

    func add(_ name: String) -> Step {
        state.withLock { state in
            let place = state.steps.count
            let digest = Digest.hex(Digest.sha256(Array("\(id) \(place)".utf8)))
            state.steps.append(Entry(name: name, digest: "sha256:\(digest)"))
            return Step(place: place)
        }
    }

    func begin(_ step: Step) { update(step) { $0.started = now } }

    func end(_ step: Step, wasCached: Bool = false, error: (any Error)? = nil) {
        update(step) { entry in
            entry.started = entry.started ?? now
            entry.completed = now
            entry.wasCached = wasCached
            // Clients know a step that was given up by these words.
            entry.error = error.map { $0 is CancellationError ? "context canceled" : String(describing: $0) } ?? ""
        }
    }

    /// Tells of a step while `body` runs.
    func step<Result>(_ name: String, _ body: (Step) async throws -> Result) async throws -> Result {
        let step = add(name)
        begin(step)
        do {
            let result = try await body(step)
            end(step)
            return result
        } catch {
            end(step, error: error)
            throw error
        }
    }

    /// Changes a step unless it has ended.
    private func update(_ step: Step, _ body: (inout Entry) -> Void) {
        change { state in
            guard state.steps[step.place].completed == nil else { return }
            body(&state.steps[step.place])
            let entry = state.steps[step.place]
            state.waiting.message(Field.step) { message in
                message.text(1, entry.digest)
                message.text(3, entry.name)
                message.flag(4, entry.wasCached)
                message.time(5, entry.started)
                message.time(6, entry.completed)
                message.text(7, entry.error)
            }
        }
    }

    /// Tells how far a part of a step is.
    ///
    /// - Parameter total: where it is known.
    func count(
        _ what: String, of step: Step, _ current: Int64 = 0, total: Int64 = 0, since start: Timestamp, isDone: Bool
    ) {
        change { state in
            state.waiting.message(Field.count) { [digest = state.steps[step.place].digest] message in
                message.text(1, what)
                message.text(2, digest)
                message.integer(4, current)
                message.integer(5, total)
                message.time(6, now)
                message.time(7, start)
                if isDone { message.time(8, now) }
            }
        }
    }

    /// Tells how far a layer is that comes from a registry.
    func count(_ event: PullEvent, of step: Step, since start: Timestamp) {
        guard case .layer(let digest, let state) = event else { return }
        switch state {
        case .downloading(let done, let total):
            count("\(digest)", of: step, done, total: total, since: start, isDone: false)
        case .finished: count("\(digest)", of: step, since: start, isDone: true)
        case .isHere, .waits, .downloaded, .unpacking: break
        }
    }

    /// A program's output. Waits while too much of it was not read.
    func say(_ text: String, in step: Step) async {
        while true {
            let isTaken = state.withLock { state in
                // Who reads nothing at all does not stop the build.
                if state.waiting.bytes.count >= Self.limit, !state.isAbandoned { return !state.hasReader }
                state.waiting.message(Field.output) { [digest = state.steps[step.place].digest] message in
                    message.text(1, digest)
                    message.time(2, now)
                    message.integer(3, 1)
                    message.data(4, Array(text.utf8))
                }
                return true
            }
            if isTaken { return change { _ in } }
            // `sleep` would return at once.
            if Task.isCancelled { return }
            await sleep { $0.waiting.bytes.count < Self.limit || $0.isAbandoned }
        }
    }

    /// Clients show it at the end of the build.
    func warn(_ text: String, in step: Step) {
        change { state in
            state.waiting.message(Field.warning) { [digest = state.steps[step.place].digest] message in
                message.text(1, digest)
                message.integer(2, 1)
                message.data(3, Array(text.utf8))
            }
        }
    }

    /// Ends the trace. Steps that have not ended were given up.
    func end() {
        let steps = state.withLock { state in
            state.steps.indices.filter { state.steps[$0].started != nil && state.steps[$0].completed == nil }
        }
        for place in steps { end(Step(place: place), error: CancellationError()) }
        change { $0.hasEnded = true }
    }

    // MARK: Reading

    /// The next `StatusResponse`, as soon as there is something to tell; nil at the end.
    func next() async -> [UInt8]? {
        change { $0.hasReader = true }
        while !Task.isCancelled {
            let (bytes, hasEnded) = state.withLock { state in
                defer { state.waiting = ProtobufWriter() }
                return (state.waiting.bytes, state.hasEnded)
            }
            if !bytes.isEmpty {
                change { _ in }
                return bytes
            }
            if hasEnded { return nil }
            await sleep { !$0.waiting.bytes.isEmpty || $0.hasEnded }
        }
        return nil
    }

    /// Notes that the reader has left.
    func abandon() { change { $0.isAbandoned = true } }

    /// Waits for a change, unless `isReady`.
    private func sleep(_ isReady: @Sendable (State) -> Bool) async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let goesOn = state.withLock { state in
                    if isReady(state) || Task.isCancelled { return true }
                    state.sleepers.append(continuation)
                    return false
                }
                if goesOn { continuation.resume() }
            }
        } onCancel: {
            change { _ in }
        }
    }
}

extension ProtobufWriter {
    /// A `google.protobuf.Timestamp`.
    mutating func time(_ field: Int, _ time: Timestamp?) {
        guard let time else { return }
        message(field) { message in
            message.integer(1, time.seconds)
            message.integer(2, time.nanoseconds)
        }
    }
}
