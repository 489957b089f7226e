import CArchive
import Platform

/// A layer's bytes as they are unpacked: decompresses the blob, bounds its size and takes the digest of what comes out.
final class LayerStream: ArchiveSource {
    private let handle: OpaquePointer
    /// Decompresses the blob instead of `handle` if it is zstd.
    private var zstd: ZstdFile?
    private let subject: String
    private let limit: Int64
    private var hasher: Digest.SHA256Hasher? = Digest.SHA256Hasher()
    private(set) var byteCount: Int64 = 0
    /// True for a layer of zero bytes, which some builders write for a step that changes no file.
    private var isEmpty = false

    init(path: String, subject: String, limit: Int64) throws {
        guard let handle = archive_read_new() else { throw ImageError(.unsupported, "libarchive has no memory") }
        self.handle = handle
        self.subject = subject
        self.limit = limit
        super.init()
        if case .zstd = try LayerCompression(of: path) {
            zstd = try ZstdFile(path: path, subject: subject)
            return
        }
        ArchiveReader.supportCompression(handle)
        archive_read_support_format_raw(handle)
        archive_read_support_format_empty(handle)
        var header: OpaquePointer?
        guard archive_read_open_filename(handle, path, 128 * 1024) == ARCHIVE_OK else {
            throw ArchiveReader.failure(handle, subject)
        }
        let status = archive_read_next_header(handle, &header)
        isEmpty = status == ARCHIVE_EOF
        guard status == ARCHIVE_OK || status == ARCHIVE_WARN || isEmpty else {
            throw ArchiveReader.failure(handle, subject)
        }
    }

    deinit { archive_read_free(handle) }

    override func next(_ buffer: UnsafeMutablePointer<UnsafeRawPointer?>) -> Int {
        guard error == nil else { return -1 }
        do {
            guard let bytes = try decompress() else { return 0 }
            byteCount += Int64(bytes.count)
            guard byteCount <= limit else {
                throw ImageError(.tooLarge, "\(subject) unpacks to more than \(limit) bytes")
            }
            hasher?.update(bytes)
            buffer.pointee = bytes.baseAddress
            return bytes.count
        } catch {
            return fail(error)
        }
    }

    /// The next decompressed bytes; nil at the end.
    private func decompress() throws -> UnsafeRawBufferPointer? {
        if let zstd { return try zstd.next() }
        if isEmpty { return nil }
        var bytes: UnsafeRawPointer?
        var count = 0
        var offset: la_int64_t = 0
        let status = archive_read_data_block(handle, &bytes, &count, &offset)
        if status == ARCHIVE_EOF { return nil }
        guard status == ARCHIVE_OK || status == ARCHIVE_WARN, let bytes else {
            throw ArchiveReader.failure(handle, subject)
        }
        return UnsafeRawBufferPointer(start: bytes, count: count)
    }

    /// The next bytes of the layer, valid until the next call; nil at the end.
    func nextBytes() throws -> UnsafeRawBufferPointer? {
        var bytes: UnsafeRawPointer?
        let count = next(&bytes)
        if let error { throw error }
        return count == 0 ? nil : UnsafeRawBufferPointer(start: bytes, count: count)
    }

    /// Reads what is left and answers the digest of all that came out.
    func finish() throws -> ContentDigest {
        while try nextBytes() != nil {}
        guard let hasher = hasher.take(), let digest = ContentDigest(hex: Digest.hex(hasher.finish())) else {
            throw ImageError(.corrupt, "\(subject) has no digest")
        }
        return digest
    }
}
