import HTTP
import Synchronization

/// Lines of progress on their way from the work to its client. Those who work never wait: a bar that has grown again before the
/// client took it is sent once.
final class ProgressFeed: Sendable {
    private struct State {
        var lines: [any Encodable & Sendable] = []
        /// Where the last bar of an ID waits in `lines`.
        var bars: [String: Int] = [:]
        var hasBegun = false
        var end: Result<Void, any Error>?
        var taker: CheckedContinuation<Void, Never>?
    }

    private let state = Mutex(State())

    func put(_ line: ProgressLine) {
        add { state in
            guard let id = line.id else { return state.lines.append(line) }
            if line.progress == nil {
                state.bars[id] = nil
                state.lines.append(line)
            } else if let place = state.bars[id] {
                state.lines[place] = line
            } else {
                state.bars[id] = state.lines.count
                state.lines.append(line)
            }
        }
    }

    /// Any other object that clients expect on the way.
    func put(_ object: some Encodable & Sendable) { add { $0.lines.append(object) } }

    private func add(_ change: (inout State) -> Void) {
        let taker = state.withLock { state in
            state.hasBegun = true
            change(&state)
            return state.taker.take()
        }
        taker?.resume()
    }

    private func end(_ result: Result<Void, any Error>) {
        let taker = state.withLock { state in
            state.end = result
            return state.taker.take()
        }
        taker?.resume()
    }

    /// Waits until there is a line, or the work has ended.
    private func wait() async {
        await withCheckedContinuation { continuation in
            let isReady = state.withLock { state in
                if !state.lines.isEmpty || state.end != nil { return true }
                state.taker = continuation
                return false
            }
            if isReady { continuation.resume() }
        }
    }

    /// The lines since the last call; nil after the end.
    private func take() async -> [any Encodable & Sendable]? {
        await wait()
        return state.withLock { state in
            guard !state.lines.isEmpty else { return nil }
            state.bars = [:]
            defer { state.lines = [] }
            return state.lines
        }
    }

    // MARK: The answer

    /// Cancels the work when nobody wants to hear of it any more.
    private final class Work: Sendable {
        let task: Task<Void, Never>

        init(_ task: Task<Void, Never>) { self.task = task }

        deinit { task.cancel() }
    }

    /// Runs `work` and answers its lines as they come. What it throws before the first line is thrown; later it becomes the last line.
    /// The work is cancelled when the client leaves.
    static func response(
        _ work: @escaping @Sendable (ProgressFeed) async throws -> Void
    ) async throws -> HTTPResponse {
        let feed = ProgressFeed()
        // It goes on while the answer's body is sent, which is after the handler has returned: `Work` ends it with that.
        let running = Work(
            Task {
                do {
                    try await work(feed)
                    feed.end(.success(()))
                } catch {
                    feed.end(.failure(error))
                }
            })
        await withTaskCancellationHandler {
            await feed.wait()
        } onCancel: {
            running.task.cancel()
        }
        try feed.state.withLock { state in if !state.hasBegun { try state.end?.get() } }
        return HTTPResponse(
            headers: ["Content-Type": "application/json"],
            body: .stream { writer in
                try await withTaskCancellationHandler {
                    while let lines = await feed.take() {
                        for line in lines { try await writer.write(json: line) }
                    }
                } onCancel: {
                    running.task.cancel()
                }
                if case .failure(let error) = feed.state.withLock({ $0.end }) {
                    try await writer.write(json: ProgressLine(failure: HTTPError(describing: error).message))
                }
            })
    }
}
