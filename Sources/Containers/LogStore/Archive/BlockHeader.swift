import Platform

/// The description of one compressed block of lines in a segment. It is a skippable frame of zstd (RFC 8878, 3.1.2), so `zstd -dc`
/// reads a segment too.
///
/// Layout, as `ByteWriter` writes it: `magic u32, length of the rest u32, format u8, first i64, last i64, size u32, packed size u32,
/// task ID, task, CRC-32C of all before u32`.
struct BlockHeader: Sendable, Equatable {
    /// The most bytes of a header, and of the lines of a block.
    static let lengthLimit = 1_024
    static let sizeLimit = 8 << 20
    private static let magic: UInt32 = 0x184D_2A50
    private static let format: UInt8 = 1
    private static let nameBytes = 400

    let taskID: String
    let task: String
    /// The earliest and the latest time of its lines.
    var first: Int64 = 0
    var last: Int64 = 0
    /// The bytes of the lines, and of the frame that follows the header.
    var size = 0
    var packedSize = 0

    init(taskID: String, task: String) {
        self.taskID = String(decoding: taskID.utf8.prefix(Self.nameBytes), as: UTF8.self)
        self.task = String(decoding: task.utf8.prefix(Self.nameBytes), as: UTF8.self)
    }

    var encoded: [UInt8] {
        var body = ByteWriter()
        body.integer(Self.format)
        body.integer(first)
        body.integer(last)
        body.integer(UInt32(size))
        body.integer(UInt32(packedSize))
        body.string(taskID)
        body.string(task)
        var frame = ByteWriter()
        frame.integer(Self.magic)
        frame.integer(UInt32(body.bytes.count + 4))
        frame.raw(body.bytes)
        frame.integer(CRC32C.checksum(frame.bytes))
        return frame.bytes
    }

    /// Reads the header at the start of some bytes, and returns it with its length.
    static func decode(_ bytes: [UInt8]) throws(LogsError) -> (header: BlockHeader, length: Int) {
        var reader = BinaryReader<LogsError>(bytes)
        guard try reader.integer(UInt32.self) == magic else { throw .malformed("no block begins here") }
        _ = try reader.integer(UInt32.self)
        guard try reader.integer(UInt8.self) == format else { throw .malformed("the format is unknown") }
        let (first, last) = (try reader.integer(Int64.self), try reader.integer(Int64.self))
        let (size, packedSize) = (Int(try reader.integer(UInt32.self)), Int(try reader.integer(UInt32.self)))
        var header = BlockHeader(taskID: try reader.string(), task: try reader.string())
        let checksum = CRC32C.checksum(bytes.dropLast(reader.remaining))
        guard try reader.integer(UInt32.self) == checksum, 0 <= first, first <= last, max(size, packedSize) <= sizeLimit
        else { throw .malformed("the header of a block is corrupt") }
        header.first = first
        header.last = last
        header.size = size
        header.packedSize = packedSize
        return (header, bytes.count - reader.remaining)
    }
}
