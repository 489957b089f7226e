import Platform
import Synchronization

/// The downloads of a node: who needs a blob that is on its way already waits for it. A download goes on as long as anybody
/// waits, and ends with the last one.
public actor SharedDownloads {
    /// Blobs that come in at once.
    private static let width = 6

    /// Is told how far a download is, in order.
    typealias Report = @Sendable (PullEvent.Layer) -> Void
    /// Downloads a blob; tells how far it is.
    typealias Fetch = @Sendable (_ report: @escaping Report) async throws -> Void

    private struct Download {
        /// Tells it from a later one of the same blob.
        let number: UInt64
        let task: Task<Void, Never>
        let audience: Audience
        var waiting: [UInt64: CheckedContinuation<Void, any Error>] = [:]
    }

    private var running: [ContentDigest: Download] = [:]
    private var count: UInt64 = 0
    private let gate = Gate(width: SharedDownloads.width)

    public init() {}

    /// Downloads that are under way or wait for their turn.
    var runningCount: Int { running.count }

    /// Returns once a blob is complete, by a download that another caller began or else by `fetch`.
    func get(_ digest: ContentDigest, report: @escaping Report, by fetch: @escaping Fetch) async throws {
        while true {
            try Task.checkCancellation()
            let isOwn = running[digest] == nil
            if isOwn { start(digest, fetch) }
            do {
                return try await wait(for: digest, report)
            } catch {
                // Another one's download may fail for a reason of its own: its registry, its rights.
                if isOwn || Task.isCancelled { throw error }
            }
        }
    }

    private func start(_ digest: ContentDigest, _ fetch: @escaping Fetch) {
        count += 1
        let (number, audience) = (count, Audience())
        // It is nobody's alone, so no caller's task holds it; `leave` cancels it.
        let task = Task { [gate] in
            await gate.enter()
            defer { gate.leave() }
            do {
                try Task.checkCancellation()
                try await fetch { audience.tell($0) }
                end(digest, number, .success(()))
            } catch {
                end(digest, number, .failure(error))
            }
        }
        running[digest] = Download(number: number, task: task, audience: audience)
    }

    private func wait(for digest: ContentDigest, _ report: @escaping Report) async throws {
        count += 1
        let waiter = count
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                running[digest]?.waiting[waiter] = continuation
                running[digest]?.audience.add(waiter, report)
                if Task.isCancelled { leave(digest, waiter) }
            }
        } onCancel: {
            // This handler cannot wait for the actor. Leaving twice does nothing.
            Task { await self.leave(digest, waiter) }
        }
    }

    private func end(_ digest: ContentDigest, _ number: UInt64, _ result: Result<Void, any Error>) {
        guard let download = running[digest], download.number == number else { return }
        running[digest] = nil
        for continuation in download.waiting.values { continuation.resume(with: result) }
    }

    /// Removes one waiting caller.
    private func leave(_ digest: ContentDigest, _ waiter: UInt64) {
        guard let continuation = running[digest]?.waiting.removeValue(forKey: waiter) else { return }
        continuation.resume(throwing: CancellationError())
        running[digest]?.audience.remove(waiter)
        guard let download = running[digest], download.waiting.isEmpty else { return }
        // Nobody joins a download that ends: the next who needs the blob begins anew.
        download.task.cancel()
        running[digest] = nil
    }

    /// Listeners to the progress of a download.
    private final class Audience: Sendable {
        private struct State {
            var reports: [UInt64: Report] = [:]
            var last: PullEvent.Layer?
        }

        private let state = Mutex(State())

        /// A newcomer learns at once how far it is.
        func add(_ number: UInt64, _ report: @escaping Report) {
            let last = state.withLock { state in
                state.reports[number] = report
                return state.last
            }
            if let last { report(last) }
        }

        func remove(_ number: UInt64) { state.withLock { $0.reports[number] = nil } }

        func tell(_ progress: PullEvent.Layer) {
            let reports = state.withLock { state in
                state.last = progress
                return Array(state.reports.values)
            }
            for report in reports { report(progress) }
        }
    }
}
