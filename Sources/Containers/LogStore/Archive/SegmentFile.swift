import CZstd
import Glibc
import Platform

/// An open file of blocks. It can be read after the archive has renamed or removed it. All calls block.
final class SegmentFile: Sendable {
    /// A block, and the offset of its compressed frame.
    struct Entry: Sendable {
        let header: BlockHeader
        let offset: Int

        var end: Int { offset + header.packedSize }
    }

    /// zstd's fastest regular level. Higher ones gain little on logs.
    private static let level: Int32 = 1

    private let descriptor: Descriptor

    init(_ path: String) throws(SystemError) { descriptor = try Files.open(path, O_RDONLY) }

    /// The bytes that a buffer takes in a segment.
    static func block(of buffer: LineBuffer) throws(LogsError) -> [UInt8] {
        guard let context = ZSTD_createCCtx() else { throw LogsError("zstd has no memory") }
        defer { ZSTD_freeCCtx(context) }
        ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level)
        ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1)
        let packed = [UInt8](unsafeUninitializedCapacity: ZSTD_compressBound(buffer.size)) { target, count in
            let result = ZSTD_compress2(context, target.baseAddress, target.count, buffer.bytes, buffer.size)
            count = ZSTD_isError(result) == 0 ? result : 0
        }
        guard !packed.isEmpty else { throw LogsError("zstd cannot compress a block") }
        var header = buffer.header
        header.size = buffer.size
        header.packedSize = packed.count
        return header.encoded + packed
    }

    /// The blocks in the first `size` bytes, up to the first one that is damaged or incomplete.
    func entries(in size: Int) -> [Entry] {
        var entries: [Entry] = []
        var offset = 0
        while offset < size, let (header, length) = try? BlockHeader.decode(read(BlockHeader.lengthLimit, at: offset)) {
            let entry = Entry(header: header, offset: offset + length)
            guard entry.end <= size else { break }
            entries.append(entry)
            offset = entry.end
        }
        return entries
    }

    /// The lines of a block; nil if it is damaged.
    func lines(of entry: Entry) -> [UInt8]? {
        let packed = read(entry.header.packedSize, at: entry.offset)
        let lines = [UInt8](unsafeUninitializedCapacity: entry.header.size) { target, count in
            let result = ZSTD_decompress(target.baseAddress, entry.header.size, packed, packed.count)
            count = ZSTD_isError(result) == 0 ? result : 0
        }
        return lines.count == entry.header.size && lines.last == UInt8(ascii: "\n") ? lines : nil
    }

    private func read(_ size: Int, at offset: Int) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: size) { target, count in
            count = max(0, pread(descriptor.rawValue, target.baseAddress, size, off_t(offset)))
        }
    }
}
