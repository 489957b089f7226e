import CArchive
import HTTP
import Platform

/// Compresses the whole catalog, which repeats itself a lot: thousands of nodes that restart together fetch it from one manager.
enum PackedFrames {
    /// How nodes ask for it, and what it is (RFC 8878).
    static let coding = "zstd"

    enum Limits {
        /// Of what comes out, whatever a sender packed.
        static let bytes = 2 << 30
        static let piece = 1 << 20
    }

    static func pack(_ bytes: [UInt8]) throws -> [UInt8] {
        guard let archive = archive_write_new() else { throw failure(nil) }
        defer { archive_write_free(archive) }
        // What cannot be compressed grows a little.
        let room = bytes.count + bytes.count / 64 + (64 << 10)
        // Written to until the archive is closed.
        let used = UnsafeMutablePointer<Int>.allocate(capacity: 1)
        used.initialize(to: 0)
        defer { used.deallocate() }
        return try [UInt8](unsafeUninitializedCapacity: room) { buffer, count in
            try check(archive_write_set_format_raw(archive), archive)
            try check(archive_write_add_filter_zstd(archive), archive)
            try check(archive_write_open_memory(archive, buffer.baseAddress, room, used), archive)
            let entry = archive_entry_new()
            defer { archive_entry_free(entry) }
            archive_entry_set_filetype(entry, UInt32(S_IFREG))
            try check(archive_write_header(archive, entry), archive)
            guard archive_write_data(archive, bytes, bytes.count) == bytes.count else { throw failure(archive) }
            try check(archive_write_close(archive), archive)
            count = used.pointee
        }
    }

    /// - Throws: `HTTPError` 502 for what `pack` does not give.
    static func unpack(_ packed: [UInt8]) throws -> [UInt8] {
        guard let archive = archive_read_new() else { throw failure(nil) }
        defer { archive_read_free(archive) }
        try check(archive_read_support_filter_zstd(archive), archive)
        try check(archive_read_support_format_raw(archive), archive)
        return try packed.withUnsafeBytes { packed in
            try check(archive_read_open_memory(archive, packed.baseAddress, packed.count), archive)
            var entry: OpaquePointer?
            try check(archive_read_next_header(archive, &entry), archive)
            return try content(archive)
        }
    }

    private static func content(_ archive: OpaquePointer) throws -> [UInt8] {
        var bytes: [UInt8] = []
        while true {
            var count = 0
            bytes += [UInt8](unsafeUninitializedCapacity: Limits.piece) { buffer, filled in
                count = archive_read_data(archive, buffer.baseAddress, Limits.piece)
                filled = max(0, count)
            }
            if count == 0 { return bytes }
            guard count > 0, bytes.count <= Limits.bytes else { throw failure(archive) }
        }
    }

    private static func check(_ status: Int32, _ archive: OpaquePointer) throws {
        guard status == ARCHIVE_OK else { throw failure(archive) }
    }

    private static func failure(_ archive: OpaquePointer?) -> HTTPError {
        let reason = archive.flatMap { archive_error_string($0) }.map { String(cString: $0) } ?? "out of memory"
        return HTTPError(.badGateway, "the compressed catalog is corrupt: \(reason)")
    }
}
