/// Which accepted connections are in their handshake, and which wait for it. Pure.
///
/// After a change of the leader thousands of nodes connect at once. If all their handshakes were under way together, each would take so
/// long that its node gives up, and comes again. So a few at a time are carried out, the latest first: whoever has waited longest gives
/// up soonest. The others wait for as long as a node does: one that was sent away would come again at once, which costs both ends a
/// third of a handshake.
struct HandshakeQueue<Connection> {
    enum Limits {
        /// Handshakes that take processor time.
        static var atOnce: Int { 32 }
        /// All handshakes. Beyond `atOnce` are those whose other end is silent or far away.
        static var underWay: Int { 256 }
        static var waiting: Int { 16_384 }
        /// A handshake that takes longer than this waits for the other end, and makes room for another one.
        static var work: Duration { .milliseconds(500) }
        /// A connection that has waited for so long is closed. Nodes try again, with all of their time before them.
        static var patience: Duration { .seconds(20) }
    }

    /// How many may wait.
    private let room: Int
    private var working = 0
    private var underWay = 0
    /// The latest last.
    private var waiting: [(connection: Connection, since: Duration)] = []

    /// - Parameter descriptors: how many the process may have open. Whoever connects and says nothing takes a part of them at most.
    init(descriptors: Int = .max) { room = min(Limits.waiting, descriptors / 4) }

    mutating func add(_ connection: Connection, at now: Duration) { waiting.append((connection, now)) }

    /// Takes out the connections whose handshakes begin now, and those that have waited in vain.
    mutating func take(at now: Duration) -> (begun: [Connection], late: [Connection]) {
        var begun: [Connection] = []
        while working < Limits.atOnce, underWay < Limits.underWay, let next = waiting.last,
            now - next.since <= Limits.patience
        {
            waiting.removeLast()
            begun.append(next.connection)
            working += 1
            underWay += 1
        }
        let inTime = waiting.firstIndex { now - $0.since <= Limits.patience } ?? waiting.count
        let late = waiting.prefix(max(inTime, waiting.count - room)).map(\.connection)
        waiting.removeFirst(late.count)
        return (begun, late)
    }

    /// A handshake has taken `Limits.work`.
    mutating func noteSlow() { working -= 1 }

    /// A handshake is over, however it ended.
    mutating func end(wasSlow: Bool) {
        underWay -= 1
        if !wasSlow { working -= 1 }
    }
}
