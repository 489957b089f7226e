import Model
import Platform

/// Sorts the past lines of several tasks by time. Pure.
///
/// Each agent sends its batches in the order of their first lines. So no line before the first one of its last batch is still to come
/// from it, and lines up to the earliest of these times can be passed on. A batch counts against its agent's window until its first line
/// is passed on, which bounds the memory to a window for each agent and a batch for each task.
struct LogOrder {
    private struct Held {
        var entries: ArraySlice<LogEntry>
        /// The piece without its lines, which opens the agent's window when the reader takes it; nil once that is passed on.
        var receipt: LogReading.Piece?
    }

    /// The time of the first line of the last batch, for each subscription that has past lines to send.
    private var reached: [String: Timestamp] = [:]
    private var held: [Held] = []

    /// Holds all lines back until this subscription has sent some, or is closed.
    mutating func open(_ subscription: String) { reached[subscription] = .zero }

    /// Notes that a subscription has sent all past lines, and returns the pieces that are due.
    mutating func close(_ subscription: String) -> [LogReading.Piece] {
        reached.removeValue(forKey: subscription) == nil ? [] : release()
    }

    /// Takes a piece, and returns those that are due.
    mutating func add(_ piece: LogReading.Piece) -> [LogReading.Piece] {
        guard !reached.isEmpty, piece.size != nil, let id = piece.subscription, let first = piece.entries.first else {
            return [piece]
        }
        reached[id] = reached[id].map { max($0, first.timestamp) }
        held.append(Held(entries: piece.entries[...], receipt: .init(entries: [], subscription: id, size: piece.size)))
        return release()
    }

    private mutating func release() -> [LogReading.Piece] {
        let limit = reached.values.min()
        var (entries, receipts) = ([LogEntry](), [LogReading.Piece]())
        for index in held.indices {
            let due = held[index].entries.prefix { $0.timestamp <= limit ?? $0.timestamp }
            guard !due.isEmpty else { continue }
            entries += due
            held[index].entries.removeFirst(due.count)
            if let receipt = held[index].receipt.take() { receipts.append(receipt) }
        }
        held.removeAll(where: \.entries.isEmpty)
        guard !entries.isEmpty else { return [] }
        return receipts + [.init(entries: entries.sorted { $0.timestamp < $1.timestamp }, subscription: nil, size: 0)]
    }
}
