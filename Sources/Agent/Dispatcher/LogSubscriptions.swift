import Engine
import Model
import Platform

/// The logs of this node's tasks that managers read at present.
actor LogSubscriptions {
    private static let maximum = 256

    private let worker: Worker
    private let jobs = KeyedJobs<String>()
    private var windows: [String: LogWindow] = [:]

    init(worker: Worker) { self.worker = worker }

    func begin(_ subscription: LogSubscription, over connection: any DispatcherConnection) {
        guard !jobs.contains(subscription.id) else { return }
        let window = jobs.count < Self.maximum ? LogWindow(subscription.window) : nil
        windows[subscription.id] = window
        jobs.start(subscription.id) { [worker] in
            var failure: String?
            do {
                guard let window else { throw EngineError(.conflict, "too many logs are being read at once") }
                try await worker.sendLogs(subscription) { batch in
                    try await window.take(batch.size)
                    try await connection.send(.logBatch(batch))
                }
            } catch {
                failure = String(describing: error)
            }
            if Task.isCancelled { return }
            try? await connection.send(.logEnd(subscription: subscription.id, error: failure))
            await self.cancel(subscription.id)
        }
    }

    func cancel(_ id: String) {
        jobs.cancel(id)
        windows[id] = nil
    }

    /// The reader has room for so many more bytes.
    func allow(_ bytes: Int, of id: String) { windows[id]?.add(bytes) }

    func endAll() {
        jobs.cancelAll()
        windows = [:]
    }
}
