import Glibc
import Model
import Platform

/// The blocks that a search has yet to read, in the order of their first lines, or of their last lines if it is reversed. A segment is
/// opened only when its turn has come. Its calls block.
struct BlockQueue: Sendable {
    /// A block with its lines.
    struct Block: Sendable {
        let owner: LogOwner
        let header: BlockHeader
        let lines: [UInt8]
    }

    private enum Content: Sendable {
        case segment(path: String, size: Int, opened: SegmentFile?)
        case packed(SegmentFile, SegmentFile.Entry)
        case buffer(LineBuffer)
    }

    private struct Item: Sendable {
        let key: Int64
        /// The places of its segment and of the block in it, which order the lines of one instant. They are keys too.
        let segment: Int64
        var offset: Int64 = 0
        let owner: LogOwner
        let content: Content

        func isTaken(after other: Item) -> Bool { (key, segment, offset) > (other.key, other.segment, other.offset) }
    }

    private let isReversed: Bool
    /// The beginning of the ID of the wanted task; empty for all.
    private let taskID: String
    private let since: Int64
    private let until: Int64
    /// The next item is the last one, once `isSorted`.
    private var items: [Item] = []
    private var isSorted = true
    /// The number of segments and blocks that could not be read whole.
    var damaged = 0
    /// The folders of the archive whose owner is not known.
    var unreadable: [String] = []
    /// The owners of which a segment has been read, and whether a later segment of one was gone.
    private var begun: Set<LogOwner> = []
    private var hasLostSegment = false

    /// Why lines may be missing from the result.
    var gaps: [String] {
        (damaged > 0 ? ["\(damaged) corrupt blocks or files were skipped"] : [])
            + (hasLostSegment ? ["lines were removed to free disk space while the search ran"] : [])
            + unreadable.prefix(1).map {
                "the directory \($0) is corrupt. 'zstd -dc' reads its lines, and it may be removed"
            }
    }

    init(for search: LogSearch) {
        isReversed = search.isReversed
        taskID = search.taskID ?? ""
        since = search.since?.archiveTime ?? 0
        until = search.until?.archiveTime ?? .max
    }

    /// A number that grows in the order of the search. Applied to a key, it gives the time.
    func key(of time: Int64) -> Int64 { isReversed ? -time : time }

    func overlaps(_ first: Int64, _ last: Int64) -> Bool { first <= until && last >= since }

    /// Adds a segment. The segments and the buffer of an owner are added from the oldest on.
    mutating func add(_ segment: OwnerFolder.Segment, at path: String, of owner: LogOwner, opened: SegmentFile? = nil) {
        add(.segment(path: path, size: segment.size, opened: opened), of: owner, segment.first, segment.last)
    }

    mutating func add(_ buffer: LineBuffer, of owner: LogOwner) {
        guard buffer.header.taskID.hasPrefix(taskID) else { return }
        add(.buffer(buffer), of: owner, buffer.header.first, buffer.header.last)
    }

    private mutating func add(_ content: Content, of owner: LogOwner, _ first: Int64, _ last: Int64) {
        guard overlaps(first, last) else { return }
        items.append(
            Item(
                key: key(of: isReversed ? last : first), segment: key(of: Int64(items.count)), owner: owner,
                content: content))
        isSorted = false
    }

    /// The key before which no remaining block has a line; nil at the end.
    var nextKey: Int64? { isSorted ? items.last?.key : items.lazy.map(\.key).min() }

    /// Takes one step. It returns nil if that has opened a segment or met a damaged block, and at the end.
    mutating func next() -> Block? {
        if !isSorted {
            items.sort { $0.isTaken(after: $1) }
            isSorted = true
        }
        guard let item = items.popLast() else { return nil }
        switch item.content {
        case .buffer(let buffer): return Block(owner: item.owner, header: buffer.header, lines: buffer.bytes)
        case .packed(let file, let entry):
            if let lines = file.lines(of: entry) { return Block(owner: item.owner, header: entry.header, lines: lines) }
            damaged += 1
        case .segment(let path, let size, let opened):
            do throws(SystemError) {
                let file = if let opened { opened } else { try SegmentFile(path) }
                expand(file, size, of: item)
                begun.insert(item.owner)
            } catch {
                // The archive removes the oldest segments. That leaves a gap only behind lines that were read already.
                if error.errno != ENOENT {
                    damaged += 1
                } else if !isReversed, begun.contains(item.owner) {
                    hasLostSegment = true
                }
            }
        }
        return nil
    }

    private mutating func expand(_ file: SegmentFile, _ size: Int, of item: Item) {
        let entries = file.entries(in: size)
        if entries.last?.end != size { damaged += 1 }
        let blocks = entries.filter {
            overlaps($0.header.first, $0.header.last) && $0.header.taskID.hasPrefix(taskID)
        }
        .map {
            Item(
                key: key(of: isReversed ? $0.header.last : $0.header.first), segment: item.segment,
                offset: key(of: Int64($0.offset)), owner: item.owner, content: .packed(file, $0))
        }
        guard let latest = blocks.map(\.key).max() else { return }
        let start = items.lastIndex { $0.key > latest }.map { $0 + 1 } ?? 0
        items[start...] = (items[start...] + blocks).sorted { $0.isTaken(after: $1) }[...]
    }
}
