internal import Platform
internal import Synchronization

/// Upstream servers that have not answered lately. They are asked in their turn, but the next one is asked soon after, so that not every
/// name waits for them.
final class SilentServers: Sendable {
    /// So many questions in a row without an answer: one that got lost says nothing, and the first server may know names that others
    /// do not.
    static let questions = 3
    /// And for so long at least: many names may be asked in a moment without a network.
    static let silence = Duration.seconds(5)
    /// For so long the server then has little time to answer first. The next question gives it all the time again.
    static let rest = Duration.seconds(30)
    /// More than a server needs that is well.
    static let patience = Duration.milliseconds(300)
    /// Those of a host are few; its list may change for years.
    private static let capacity = 64

    private struct Record {
        /// Since its last answer.
        var missed = 0
        let begin: Int64
        /// Until when it is not waited for long.
        var end: Int64 = 0
    }

    private let records = Mutex<[SocketAddress: Record]>([:])

    /// Notes that a question waits for longer than it should.
    func missed(_ server: SocketAddress, at now: Int64) {
        records.withLock { records in
            if records.count >= Self.capacity, records[server] == nil { records.removeAll() }
            var record = records[server] ?? Record(begin: now)
            record.missed += 1
            // The answer to a question within the rest may have been cut off.
            if record.end <= now, record.missed >= Self.questions, now &- record.begin >= Self.silence.nanoseconds {
                record.end = now &+ Self.rest.nanoseconds
            }
            records[server] = record
        }
    }

    /// Notes that a server has said something.
    func answered(_ server: SocketAddress) { records.withLock { $0[server] = nil } }

    /// After how long the next server is asked as well, where `usual` is so long for one that answers.
    func patience(with server: SocketAddress, _ usual: Duration, at now: Int64) -> Duration {
        let end = records.withLock { $0[server]?.end ?? 0 }
        return end > now ? min(usual, Self.patience) : usual
    }
}
