import CArchive
import Glibc
import Platform

/// Writes a tar archive through libarchive (pax where a header needs it). What is ready is taken with `take`.
final class ArchiveWriter {
    private let handle: OpaquePointer
    private var ready: [UInt8] = []

    init() throws {
        guard let handle = archive_write_new() else { throw ImageError(.unsupported, "libarchive has no memory") }
        self.handle = handle
        archive_write_set_format_pax_restricted(handle)
        archive_write_add_filter_none(handle)
        archive_write_set_bytes_per_block(handle, 64 << 10)
        archive_write_set_bytes_in_last_block(handle, 1)
        let status = archive_write_open(
            handle, Unmanaged.passUnretained(self).toOpaque(), nil,
            { _, context, bytes, count in
                guard let context, let bytes else { return 0 }
                let writer = Unmanaged<ArchiveWriter>.fromOpaque(context).takeUnretainedValue()
                writer.ready.append(contentsOf: UnsafeRawBufferPointer(start: bytes, count: count))
                return count
            }, nil)
        guard status == ARCHIVE_OK else { throw failure() }
    }

    deinit { archive_write_free(handle) }

    /// The bytes that are ready; they are given once.
    func take() -> [UInt8] {
        defer { ready.removeAll(keepingCapacity: true) }
        return ready
    }

    /// Writes a member's header.
    ///
    /// - Parameter data: where a file with holes has data; nil for one without.
    func begin(_ entry: ArchiveEntry, data: [Range<Int64>]? = nil) throws {
        guard let header = archive_entry_new() else { throw ImageError(.unsupported, "libarchive has no memory") }
        defer { archive_entry_free(header) }
        Self.withText(entry.path) { archive_entry_set_pathname(header, $0) }
        switch entry.kind {
        case .hardLink:
            archive_entry_set_filetype(header, S_IFREG as mode_t)
            Self.withText(entry.linkTarget) { archive_entry_set_hardlink(header, $0) }
        case .symbolicLink:
            archive_entry_set_filetype(header, S_IFLNK as mode_t)
            Self.withText(entry.linkTarget) { archive_entry_set_symlink(header, $0) }
        case .directory: archive_entry_set_filetype(header, S_IFDIR as mode_t)
        case .file, .other: archive_entry_set_filetype(header, S_IFREG as mode_t)
        case .characterDevice, .blockDevice, .fifo:
            archive_entry_set_filetype(header, UInt32(entry.kind.nodeType))
            archive_entry_set_rdevmajor(header, dev_t(entry.deviceMajor))
            archive_entry_set_rdevminor(header, dev_t(entry.deviceMinor))
        }
        archive_entry_set_perm(header, entry.mode)
        archive_entry_set_uid(header, Int64(entry.owner))
        archive_entry_set_gid(header, Int64(entry.group))
        archive_entry_set_size(header, entry.kind == .file ? entry.size : 0)
        archive_entry_set_mtime(header, entry.modified.tv_sec, 0)
        for (name, value) in entry.attributes { archive_entry_xattr_add_entry(header, name, value, value.count) }
        if let data {
            // One that is all hole has an entry too.
            for extent in data.isEmpty ? [0..<0] : data {
                archive_entry_sparse_add_entry(header, extent.lowerBound, Int64(extent.count))
            }
        }
        let status = archive_write_header(handle, header)
        // A warning says that a name is no UTF-8: it is written as it is.
        guard status == ARCHIVE_OK || status == ARCHIVE_WARN else { throw failure() }
    }

    /// Adds to the content of the member that was begun last.
    func write(_ bytes: UnsafeRawBufferPointer) throws {
        guard archive_write_data(handle, bytes.baseAddress, bytes.count) >= 0 else { throw failure() }
    }

    /// Zeros that libarchive passes over; only the part that is read takes memory.
    private static let zeros: (address: UInt, count: Int)? = {
        let count = 1 << 30
        let start = mmap(nil, count, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0)
        return start.flatMap { $0 == MAP_FAILED ? nil : (UInt(bitPattern: $0), count) }
    }()

    /// Passes over a hole of the member that was begun with its data.
    func skip(_ count: Int64) throws {
        var left = count
        while left > 0 {
            guard let zeros = Self.zeros else { throw ImageError(.unsupported, "there is no memory for holes") }
            let written = archive_write_data(
                handle, UnsafeRawPointer(bitPattern: zeros.address), Int(min(left, Int64(zeros.count))))
            guard written > 0 else { throw failure() }
            left -= Int64(written)
        }
    }

    /// Ends the archive.
    func finish() throws {
        guard archive_write_close(handle) == ARCHIVE_OK else { throw failure() }
    }

    private func failure() -> ImageError {
        let reason = archive_error_string(handle).map { String(cString: $0) } ?? "unknown error"
        return ImageError(.invalid, "the archive cannot be written: \(reason)")
    }

    private static func withText(_ bytes: [UInt8], _ body: (UnsafePointer<CChar>) -> Void) {
        (bytes.map { CChar(bitPattern: $0) } + [0]).withUnsafeBufferPointer { buffer in
            if let base = buffer.baseAddress { body(base) }
        }
    }
}
