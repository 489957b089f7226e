import DockerAPI
public import Model
import Platform

/// One search on one node. It reads block after block, and holds a hit back only until no remaining block can have an earlier one.
public struct LogScan: Sendable {
    private enum Limits {
        /// The bytes of lines that one step searches, and that one part of the answer has.
        static let stepBytes = 32 << 20
        static let partBytes = 256 << 10
        /// The processor time after which a step ends.
        static let stepTime: Duration = .milliseconds(50)
        /// The bytes of hits that are held back. Beyond it, they are sent out of order.
        static let heldBytes = 64 << 20
        /// The cost of opening a segment, and the memory of a line beside its text, in bytes.
        static let segmentCost = 256 << 10
        static let lineCost = 300
    }

    private struct Held: Sendable {
        let key: Int64
        let line: FoundLine

        var size: Int { Limits.lineCost + (line.text?.utf8.count ?? 0) }
    }

    /// The context of one task at the end of its last block.
    private struct Surroundings: Sendable {
        /// The last lines, which were not sent.
        var before: [FoundLine] = []
        /// The number of lines that the last hit still needs.
        var after = 0
    }

    private let search: LogSearch
    private var filter: LineFilter
    private var queue: BlockQueue
    /// Sorted by key.
    private var held: ArraySlice<Held> = []
    private var heldBytes = 0
    private var surroundings: [String: Surroundings] = [:]
    private var counts: [Int]?
    private var sentHits = 0
    /// The bytes of lines that were searched.
    public private(set) var searchedBytes = 0

    init(_ queue: BlockQueue, _ search: LogSearch, filter: LineFilter) {
        self.queue = queue
        self.search = search
        self.filter = filter
        counts = search.steps.map { Array(repeating: 0, count: min(max(1, $0), LogSearch.stepLimit)) }
    }

    /// Searches until there are lines to send, or for some tens of milliseconds. It blocks. The last part has no `reached`.
    public mutating func next() -> LogSearch.Part {
        var cost = 0
        let clock = ProcessorClock()
        while cost < Limits.stepBytes, clock.used < Limits.stepTime, !isFirstHeldDue, nextKey != nil {
            guard let block = queue.next() else {
                cost += Limits.segmentCost
                continue
            }
            cost += block.lines.count
            searchedBytes += block.lines.count
            block.lines.withUnsafeBytes { read($0, of: block) }
        }
        var part = LogSearch.Part()
        var size = 0
        while size < Limits.partBytes, isFirstHeldDue, !isLimitReached, let first = held.popFirst() {
            part.lines.append(first.line)
            size += first.size
            heldBytes -= first.size
            if first.line.isContext == nil { sentHits += 1 }
        }
        if !isLimitReached, let key = [held.first?.key, nextKey].compactMap(\.self).min() {
            part.reached = Timestamp(archiveTime: queue.key(of: key))
            return part
        }
        part.counts = counts
        let gaps =
            queue.gaps
            + (filter.hasGivenUp
                ? ["the search stopped early, because the regular expression needs too many steps"] : [])
        if !gaps.isEmpty { part.warning = gaps.joined(separator: ", and ") }
        return part
    }

    private var nextKey: Int64? { filter.hasGivenUp ? nil : queue.nextKey }

    private var isFirstHeldDue: Bool {
        held.first.map { $0.key <= nextKey ?? .max || heldBytes > Limits.heldBytes } ?? false
    }

    /// The leader cuts the answer at the limit. One more hit is sent, so that the context of the last one is whole.
    private var isLimitReached: Bool { sentHits > search.limit ?? .max }

    private mutating func read(_ lines: UnsafeRawBufferPointer, of block: BlockQueue.Block) {
        let hits = filter.hits(in: lines)
        guard counts == nil else { return count(hits.map { LineBuffer.time(of: lines.part($0)) }) }
        var found: [Held] = []
        if search.context > 0 {
            found = withContext(Set(hits.map(\.lowerBound)), in: lines, of: block)
        } else {
            found = (search.isReversed ? hits.reversed() : hits).map { hold(line(lines.part($0), of: block)) }
        }
        guard !found.isEmpty else { return }
        heldBytes += found.reduce(0) { $0 + $1.size }
        held = (held + found).sorted { $0.key < $1.key }[...]
    }

    private mutating func count(_ times: [Int64]) {
        guard let steps = counts?.count else { return }
        let since = search.since?.archiveTime ?? 0
        let length = Double(max(1, (search.until?.archiveTime ?? .max) - since)) / Double(steps)
        for time in times { counts?[min(steps - 1, Int(Double(time - since) / length))] += 1 }
    }

    /// The hits of a block with the lines around them, which may be in the task's blocks before and after it.
    private mutating func withContext(_ hits: Set<Int>, in lines: UnsafeRawBufferPointer, of block: BlockQueue.Block)
        -> [Held]
    {
        var ranges: [Range<Int>] = []
        var start = 0
        while start < lines.count {
            let end = lines.endOfLine(at: start)
            if end - start >= LineBuffer.prefix { ranges.append(start..<end) }
            start = end + 1
        }
        if search.isReversed { ranges.reverse() }
        let (source, context) = (
            block.owner.serviceID + block.header.taskID, min(search.context, LogSearch.contextLimit)
        )
        var around = surroundings[source] ?? Surroundings()
        var found: [Held] = []
        var unsent = 0
        func skipped(upTo index: Int) -> [FoundLine] {
            let own = ranges[unsent..<index].suffix(context).map { line(lines.part($0), of: block, isContext: true) }
            return (around.before + own).suffix(context)
        }
        for (index, range) in ranges.enumerated() {
            let isHit = !hits.isEmpty && hits.contains(range.lowerBound)
            guard isHit || around.after > 0 else { continue }
            found += (skipped(upTo: index) + [line(lines.part(range), of: block, isContext: !isHit)]).map(hold)
            around = Surroundings(after: isHit ? context : around.after - 1)
            unsent = index + 1
        }
        around.before = skipped(upTo: ranges.count)
        surroundings[source] = around
        return found
    }

    private func hold(_ line: FoundLine) -> Held { Held(key: queue.key(of: line.time.archiveTime), line: line) }

    private func line(_ bytes: UnsafeRawBufferPointer, of block: BlockQueue.Block, isContext: Bool = false) -> FoundLine
    {
        var line = FoundLine(time: Timestamp(archiveTime: LineBuffer.time(of: bytes)), of: block.owner)
        let text = String(decoding: bytes[LineBuffer.prefix...], as: UTF8.self)
        if isContext { line.isContext = true }
        if block.owner.isOfRoutes {
            line.request = filter.readRequest(text)
            return line
        }
        line.task = block.header.task
        line.taskID = block.header.taskID
        line.stream = LineBuffer.stream(of: bytes)
        line.text = text
        return line
    }
}
