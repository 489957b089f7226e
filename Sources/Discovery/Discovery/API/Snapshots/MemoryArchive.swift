import CArchive

/// Packs and unpacks archives in memory with libarchive.
package enum MemoryArchive {
    package enum Compression {
        /// gzip at level 0.
        case storedGzip
        case zstd
    }

    /// `raw` is the content of one file without a header.
    enum Format { case tar, raw }

    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    private enum Limits {
        static let files: Int = 8
        static let chunk: Int = 1 << 20
    }

    package static func compress(_ bytes: [UInt8], to compression: Compression) throws -> [UInt8] {
        try pack([("data", bytes)], as: .raw, in: compression)
    }

    /// - Parameter limit: the largest result, in bytes.
    package static func decompress(_ bytes: [UInt8], from compression: Compression, limit: Int) throws -> [UInt8] {
        try unpack(bytes, as: .raw, in: compression, limit: limit).values.first ?? []
    }

    static func pack(_ files: [(name: String, bytes: [UInt8])], as format: Format, in compression: Compression) throws
        -> [UInt8]
    {
        guard let archive = archive_write_new() else { throw failure(nil) }
        // Data that cannot be compressed grows a little.
        let capacity = files.reduce(64 << 10) { $0 + $1.bytes.count + $1.bytes.count / 64 }
        return try [UInt8](unsafeUninitializedCapacity: capacity) { buffer, count in
            try withUnsafeMutablePointer(to: &count) { count in
                // Freeing may still write to `buffer` and `count`.
                defer { archive_write_free(archive) }
                try check(
                    format == .tar ? archive_write_set_format_ustar(archive) : archive_write_set_format_raw(archive),
                    archive)
                switch compression {
                case .zstd: try check(archive_write_add_filter_zstd(archive), archive)
                case .storedGzip:
                    try check(archive_write_add_filter_gzip(archive), archive)
                    try check(archive_write_set_options(archive, "gzip:compression-level=0,gzip:!timestamp"), archive)
                }
                try check(archive_write_open_memory(archive, buffer.baseAddress, capacity, count), archive)
                for (name, bytes) in files {
                    let entry = archive_entry_new()
                    defer { archive_entry_free(entry) }
                    archive_entry_set_pathname(entry, name)
                    archive_entry_set_mode(entry, UInt32(S_IFREG) | 0o600)
                    archive_entry_set_size(entry, Int64(bytes.count))
                    try check(archive_write_header(archive, entry), archive)
                    guard archive_write_data(archive, bytes, bytes.count) == bytes.count else { throw failure(archive) }
                }
                try check(archive_write_close(archive), archive)
            }
        }
    }

    /// The first `Limits.files` files, by name.
    ///
    /// - Parameter limit: the largest total size of the files, in bytes.
    static func unpack(_ bytes: [UInt8], as format: Format, in compression: Compression?, limit: Int) throws -> [String:
        [UInt8]]
    {
        guard let archive = archive_read_new() else { throw failure(nil) }
        defer { archive_read_free(archive) }
        try check(
            format == .tar ? archive_read_support_format_tar(archive) : archive_read_support_format_raw(archive),
            archive)
        if compression == .zstd { try check(archive_read_support_filter_zstd(archive), archive) }
        if compression == .storedGzip { try check(archive_read_support_filter_gzip(archive), archive) }
        return try bytes.withUnsafeBytes { bytes in
            try check(archive_read_open_memory(archive, bytes.baseAddress, bytes.count), archive)
            var (files, remaining) = ([String: [UInt8]](), limit)
            for _ in 0..<Limits.files {
                var entry: OpaquePointer?
                let status = archive_read_next_header(archive, &entry)
                if status == ARCHIVE_EOF { break }
                try check(status, archive)
                let name = archive_entry_pathname(entry).map { String(cString: $0) } ?? ""
                let content = try content(archive, limit: remaining)
                remaining -= content.count
                files[name] = content
            }
            return files
        }
    }

    private static func content(_ archive: OpaquePointer, limit: Int) throws -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count <= limit {
            let chunk = try [UInt8](unsafeUninitializedCapacity: Limits.chunk) { buffer, count in
                let read = archive_read_data(archive, buffer.baseAddress, Limits.chunk)
                guard read >= 0 else { throw failure(archive) }
                count = read
            }
            if chunk.isEmpty { return bytes }
            bytes += chunk
        }
        throw Failure(description: "it expands to more than \(limit) bytes")
    }

    private static func check(_ status: Int32, _ archive: OpaquePointer) throws {
        guard status == ARCHIVE_OK else { throw failure(archive) }
    }

    private static func failure(_ archive: OpaquePointer?) -> Failure {
        Failure(
            description: archive.flatMap { archive_error_string($0) }.map { String(cString: $0) } ?? "out of memory")
    }
}
