internal import Synchronization

/// Background jobs, at most one for each key. A key is free again when its job returns or is cancelled.
public final class KeyedJobs<Key: Hashable & Sendable>: Sendable {
    /// A job that has been cancelled and may not have returned yet.
    public typealias Ending = Task<Void, Never>

    private struct State {
        /// The number tells a job from a later one with its key.
        var jobs: [Key: (number: Int, task: Task<Void, Never>)] = [:]
        var started = 0
    }

    private let state = Mutex(State())
    private let onEnd: Signal?

    /// - Parameter onEnd: woken when a job has returned by itself, and its key is free.
    public init(waking onEnd: Signal? = nil) { self.onEnd = onEnd }

    /// The number of jobs that run.
    public var count: Int { state.withLock { $0.jobs.count } }

    /// Whether a job with this key runs.
    public func contains(_ key: Key) -> Bool { state.withLock { $0.jobs[key] != nil } }

    /// Starts a job, unless one with this key runs.
    ///
    /// - Parameter former: jobs that have to return before this one begins.
    public func start(_ key: Key, after former: [Ending] = [], _ job: @escaping @Sendable () async -> Void) {
        state.withLock { state in
            guard state.jobs[key] == nil else { return }
            state.started += 1
            let number = state.started
            // Unstructured, so that each job can be cancelled alone. The owner cancels the rest at its end.
            let task = Task {
                for task in former { await task.value }
                await job()
                self.end(key, number)
            }
            state.jobs[key] = (number, task)
        }
    }

    /// Cancels the job with this key, if one runs.
    @discardableResult
    public func cancel(_ key: Key) -> [Ending] {
        guard let job = state.withLock({ $0.jobs.removeValue(forKey: key) }) else { return [] }
        job.task.cancel()
        return [job.task]
    }

    /// Cancels jobs in the order of their start.
    @discardableResult
    public func cancel(where isUnwanted: (Key) -> Bool) -> [Ending] {
        let jobs = state.withLock { $0.jobs }
        return jobs.filter { isUnwanted($0.key) }.sorted { $0.value.number < $1.value.number }.flatMap {
            cancel($0.key)
        }
    }

    /// Cancels all jobs, and does not wait for them.
    @discardableResult
    public func cancelAll() -> [Ending] { cancel { _ in true } }

    /// Cancels all jobs, and waits until they have returned.
    public func stop() async {
        for task in cancelAll() { await task.value }
    }

    private func end(_ key: Key, _ number: Int) {
        let wasRunning = state.withLock { $0.jobs[key]?.number == number && $0.jobs.removeValue(forKey: key) != nil }
        if wasRunning { onEnd?.wake() }
    }
}
