import Model
import Synchronization

/// Which reading the lines that agents send belong to: an agent answers to a subscription, and says its id with every line.
package final class LogBroker: Sendable {
    private struct Subscription {
        let nodeID: String
        let reading: LogReading
    }

    private let subscriptions = Mutex<[String: Subscription]>([:])

    package init() {}

    /// Before the agent is asked, so that no line is lost.
    func add(_ id: String, from nodeID: String, to reading: LogReading) {
        subscriptions.withLock { $0[id] = Subscription(nodeID: nodeID, reading: reading) }
    }

    func remove(_ id: String) { _ = subscriptions.withLock { $0.removeValue(forKey: id) } }

    /// The same for an agent that sends no more than was taken.
    func deliver(_ batch: LogBatch, from nodeID: String) {
        let id = batch.subscription
        reading(of: id, nodeID)?.deliver(
            LogReading.Piece(entries: batch.entries(from: nodeID), subscription: id, size: batch.size))
    }

    private func reading(of id: String, _ nodeID: String) -> LogReading? {
        subscriptions.withLock { $0[id] }.flatMap { $0.nodeID == nodeID ? $0.reading : nil }
    }

    /// The agent has no more lines.
    func end(_ id: String, from nodeID: String, error: String? = nil) {
        let reading = subscriptions.withLock { subscriptions -> LogReading? in
            guard subscriptions[id]?.nodeID == nodeID else { return nil }
            return subscriptions.removeValue(forKey: id)?.reading
        }
        reading?.end(of: id, error.map { .failed($0) } ?? .complete)
    }

    /// A node's agent went away: nothing more comes from it for now.
    func lost(_ nodeID: String) {
        let ended = subscriptions.withLock { subscriptions in
            let ended = subscriptions.filter { $0.value.nodeID == nodeID }
            for id in ended.keys { subscriptions[id] = nil }
            return ended
        }
        for (id, subscription) in ended { subscription.reading.end(of: id, .lost) }
    }

    /// How many agents are being listened to.
    var count: Int { subscriptions.withLock { $0.count } }
}
