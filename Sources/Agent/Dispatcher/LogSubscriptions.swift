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

    /// - Parameter inBatches: whether the manager takes `LogBatch`.
    func begin(_ subscription: LogSubscription, over connection: any DispatcherConnection, inBatches: Bool) {
        guard !jobs.contains(subscription.id) else { return }
        let window = jobs.count < Self.maximum ? LogWindow(subscription.window) : nil
        windows[subscription.id] = window
        jobs.start(subscription.id) { [worker] in
            var failure: String?
            do {
                guard let window else { throw EngineError(.conflict, "too many logs are being read at once") }
                try await worker.sendLogs(subscription) { batch in
                    guard inBatches else { return try await Self.send(batch, from: worker.nodeID, connection) }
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

    /// As managers of earlier versions take it.
    private static func send(
        _ batch: LogBatch, from nodeID: String, _ connection: any DispatcherConnection
    ) async throws {
        var rest = batch.entries(from: nodeID)[...]
        while !rest.isEmpty {
            let entries = Array(rest.prefix(DispatchLimits.logEntriesPerMessage))
            rest = rest.dropFirst(entries.count)
            try await connection.send(.logEntries(subscription: batch.subscription, entries))
        }
    }
}
