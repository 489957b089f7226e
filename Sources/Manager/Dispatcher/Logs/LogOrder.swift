import Model
import Platform

/// Sorts the past lines of several tasks by time. Pure.
///
/// Each agent sends its batches in the order of their first lines. So no line before the first one of its last batch is still to come
/// from it, and lines up to the earliest of these times can be passed on. A batch counts against its agent's window until its first line
/// is passed on, which bounds the memory to a window for each agent and a batch for each task.
struct LogOrder {
    /// The first line of a batch has the piece without its lines, which opens the agent's window when the reader takes it.
    private typealias Held = (entry: LogEntry, receipt: LogReading.Piece?)

    /// The watermark of a subscription that has past lines to send is the time of the first line of its last batch.
    private var merger = LogMerger<String, Timestamp, Held> { $0.entry.timestamp }

    /// Holds all lines back until this subscription has sent some, or is closed.
    mutating func open(_ subscription: String) { merger[watermarkOf: subscription] = .zero }

    /// Notes that a subscription has sent all past lines, and returns the pieces that are due.
    mutating func close(_ subscription: String) -> [LogReading.Piece] {
        merger[watermarkOf: subscription].take() == nil ? [] : release()
    }

    /// Takes a piece, and returns those that are due.
    mutating func add(_ piece: LogReading.Piece) -> [LogReading.Piece] {
        guard merger.hasWatermarks, piece.size != nil, let id = piece.subscription, let first = piece.entries.first
        else {
            return [piece]
        }
        merger[watermarkOf: id] = merger[watermarkOf: id].map { max($0, first.timestamp) }
        var batch = piece.entries.map { Held($0, nil) }
        batch[0].receipt = .init(entries: [], subscription: id, size: piece.size)
        merger.add(batch)
        return release()
    }

    private mutating func release() -> [LogReading.Piece] {
        let due = merger.takeDue()
        return due.isEmpty
            ? [] : due.compactMap(\.receipt) + [.init(entries: due.map(\.entry), subscription: nil, size: 0)]
    }
}
