import Glibc
import Model
import Platform

/// The segments of one `LogOwner`. Blocks are appended to `open.zst`. A full or old segment is sealed: it is renamed to
/// `FIRST-LAST.zst`, after the times of its lines, so that a search and the expiry need not open it. All calls block.
struct OwnerFolder: Sendable {
    /// A file of blocks.
    struct Segment: Sendable {
        var first: Int64
        var last: Int64
        var size: Int

        var name: String { "\(first)-\(last).zst" }

        /// The room that it takes on the disk.
        var diskBytes: Int64 { Int64(size + 4_095) / 4_096 * 4_096 }
    }

    private static let ownerName = "owner.json"

    let owner: LogOwner
    let path: String
    /// Sorted by `last`.
    private(set) var sealed: [Segment] = []
    private(set) var open: Segment?

    var openPath: String { "\(path)/open.zst" }

    var isEmpty: Bool { sealed.isEmpty && open == nil }

    /// False if somebody has removed the folder, or changed the open segment.
    var isAsRecorded: Bool { open.map { (try? Files.size(openPath)) == $0.size } ?? Files.exists(path) }

    /// The room that it takes on the disk, with the folder and the file of the owner.
    var diskBytes: Int64 { sealed.reduce(8_192 + (open?.diskBytes ?? 0)) { $0 + $1.diskBytes } }

    /// The time of the last line of the segment that goes first.
    var oldest: Int64 { (sealed.first ?? open)?.last ?? 0 }

    /// Creates the folder of an owner.
    init(for owner: LogOwner, in directory: String) throws {
        self.owner = owner
        path = "\(directory)/\(Identifier.random())"
        try Files.createDirectories(path, mode: 0o700)
        do { try Files.replace("\(path)/\(Self.ownerName)", with: JSON.encode(owner), mode: 0o600) } catch {
            try? Files.remove(path)
            throw error
        }
    }

    /// Opens a folder, and seals what the last daemon had open, without a block that a crash has torn.
    init(at path: String) throws {
        self.path = path
        owner = try JSON.decode(LogOwner.self, from: Files.read("\(path)/\(Self.ownerName)"))
        for name in try Files.list(path) {
            let times = name.dropLast(".zst".count).split(byte: "-").compactMap { Int64($0) }
            guard times.count == 2, let size = try? Files.size("\(path)/\(name)") else { continue }
            sealed.append(Segment(first: times[0], last: times[1], size: size))
        }
        sealed.sort { $0.last < $1.last }
        guard let size = try? Files.size(openPath) else { return }
        for entry in try SegmentFile(openPath).entries(in: size) { note(entry.header, endingAt: entry.end) }
        guard let open else {
            try Files.unlink(openPath)
            return
        }
        try checked(truncate(openPath, off_t(open.size)), "truncate", openPath)
        try seal()
    }

    /// Appends the lines as one block. After an error the segment is as it was.
    mutating func append(_ buffer: LineBuffer) throws {
        let (block, size) = (try SegmentFile.block(of: buffer), open?.size ?? 0)
        do { try Files.append(openPath, block, mode: 0o600) } catch {
            truncate(openPath, off_t(size))
            throw error
        }
        note(buffer.header, endingAt: size + block.count)
    }

    private mutating func note(_ header: BlockHeader, endingAt end: Int) {
        open = Segment(
            first: min(header.first, open?.first ?? .max), last: max(header.last, open?.last ?? 0), size: end)
    }

    mutating func seal() throws(SystemError) {
        guard var segment = open else { return }
        while Files.exists("\(path)/\(segment.name)") { segment.last += 1 }
        try Files.rename(openPath, to: "\(path)/\(segment.name)")
        sealed.insert(segment, at: sealed.lastIndex { $0.last <= segment.last }.map { $0 + 1 } ?? 0)
        open = nil
    }

    mutating func removeOldest() throws(SystemError) {
        try Files.unlink(sealed.first.map { "\(path)/\($0.name)" } ?? openPath)
        if sealed.isEmpty { open = nil } else { sealed.removeFirst() }
    }
}
