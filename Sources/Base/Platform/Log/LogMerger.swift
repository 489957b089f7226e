/// Merges the lines of several sources by time: a k-way merge with watermarks.
///
/// A source adds runs of lines, each in order, and says by its watermark that no earlier line will follow. A line is due once no
/// watermark lies before it. Lines of the same time keep the order in which they were added.
public struct LogMerger<Source: Hashable, Time: Comparable, Line> {
    @usableFromInline let time: @Sendable (Line) -> Time
    @usableFromInline let isReversed: Bool
    @usableFromInline var runs: [ArraySlice<Line>] = []
    @usableFromInline var watermarks: [Source: Time] = [:]

    /// - Parameter isReversed: merges logs that are read backwards, the latest line first.
    public init(isReversed: Bool = false, by time: @escaping @Sendable (Line) -> Time) {
        self.isReversed = isReversed
        self.time = time
    }

    /// The watermark of a source; nil if it holds no line back.
    public subscript(watermarkOf source: Source) -> Time? {
        get { watermarks[source] }
        set { watermarks[source] = newValue }
    }

    /// Whether any source holds lines back.
    public var hasWatermarks: Bool { !watermarks.isEmpty }

    /// The sources with the first watermark. Further lines are due only after these have gone on.
    public var slowestSources: [Source] {
        let limit = watermarks.values.min(by: precedes)
        return watermarks.filter { $0.value == limit }.map(\.key)
    }

    /// Adds lines that are in order.
    public mutating func add(_ run: [Line]) { if !run.isEmpty { runs.append(run[...]) } }

    /// Removes the lines that are due, and returns them in order.
    @inlinable public mutating func takeDue() -> [Line] {
        let limit = watermarks.values.min(by: precedes)
        var due: [Line] = []
        for index in runs.indices {
            let lines = runs[index].prefix { line in limit.map { !precedes($0, time(line)) } ?? true }
            due += lines
            runs[index].removeFirst(lines.count)
        }
        runs.removeAll(where: \.isEmpty)
        return due.sorted { precedes(time($0), time($1)) }
    }

    /// Removes the first line and returns it, whatever the watermarks are.
    public mutating func takeFirst() -> Line? {
        let heads = runs.map { time($0[$0.startIndex]) }
        guard let index = heads.indices.min(by: { precedes(heads[$0], heads[$1]) }) else { return nil }
        defer { runs.removeAll(where: \.isEmpty) }
        return runs[index].removeFirst()
    }

    @inlinable func precedes(_ one: Time, _ other: Time) -> Bool { isReversed ? one > other : one < other }
}
