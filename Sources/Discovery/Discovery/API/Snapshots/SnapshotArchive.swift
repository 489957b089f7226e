import HTTP
import Platform
import Store

/// The file that `consul snapshot save` writes and checks: a tar archive of `meta.json`, `state.bin` and `SHA256SUMS`, inside gzip.
///
/// The content is not compressed, so that nothing has to be unpacked from outside but what was packed here.
///
/// Source: Consul, snapshot/archive.go; POSIX.1-1988, ustar; RFC 1951 and 1952.
enum SnapshotArchive {
    private enum Limits {
        static let block = 512
        /// Of a stored block of deflate.
        static let stored = 65_535
        static let members = 8
    }

    private static let state = "state.bin"
    private static let sums = "SHA256SUMS"

    // MARK: Writing

    /// - Parameter meta: what `consul snapshot inspect` shows, as JSON.
    static func pack(_ content: [UInt8], meta: [UInt8]) -> [UInt8] {
        let members = [("meta.json", meta), (state, content)]
        let list = members.map { "\(Digest.hex(Digest.sha256($0.1)))  \($0.0)\n" }.joined()
        var tar: [UInt8] = []
        tar.reserveCapacity(content.count + 8 * Limits.block)
        for (name, bytes) in members + [(sums, Array(list.utf8))] {
            tar += header(name, bytes.count)
            tar += bytes
            tar += repeatElement(0, count: padding(bytes.count))
        }
        tar += repeatElement(0, count: 2 * Limits.block)
        return gzip(tar)
    }

    private static func padding(_ count: Int) -> Int { (Limits.block - count % Limits.block) % Limits.block }

    private static func header(_ name: String, _ size: Int) -> [UInt8] {
        var header = [UInt8](repeating: 0, count: Limits.block)
        func put(_ text: String, at place: Int) {
            header.replaceSubrange(place..<place + text.utf8.count, with: text.utf8)
        }
        func octal(_ number: Int, _ digits: Int) -> String {
            let text = String(number, radix: 8)
            return String(repeating: "0", count: max(0, digits - text.utf8.count)) + text
        }
        put(name, at: 0)
        for (number, place) in [(0o600, 100), (0, 108), (0, 116)] { put(octal(number, 7), at: place) }
        put(octal(size, 11), at: 124)
        put(octal(0, 11), at: 136)
        // The sum counts its own place as spaces.
        put("        0", at: 148)
        put("ustar\u{0}00", at: 257)
        put(octal(header.reduce(0) { $0 + Int($1) }, 6) + "\u{0} ", at: 148)
        return header
    }

    private static func gzip(_ bytes: [UInt8]) -> [UInt8] {
        var writer = ByteWriter(reserving: bytes.count + bytes.count / 10_000 + 32)
        writer.raw([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff])
        var start = 0
        repeat {
            let end = min(start + Limits.stored, bytes.count)
            writer.integer(UInt8(end == bytes.count ? 1 : 0))
            writer.integer(UInt16(end - start))
            writer.integer(~UInt16(end - start))
            writer.raw(bytes[start..<end])
            start = end
        } while start < bytes.count
        writer.integer(checksum(bytes))
        writer.integer(UInt32(truncatingIfNeeded: bytes.count))
        return writer.bytes
    }

    private static let table: [UInt32] = (0..<256).map { byte in
        (0..<8).reduce(UInt32(byte)) { sum, _ in sum & 1 == 1 ? sum >> 1 ^ 0xEDB8_8320 : sum >> 1 }
    }

    /// RFC 1952, section 8.
    static func checksum(_ bytes: [UInt8]) -> UInt32 {
        let table = table
        return ~bytes.reduce(~0) { table[Int(UInt8(truncatingIfNeeded: $0) ^ $1)] ^ $0 >> 8 }
    }

    // MARK: Reading

    /// The content of an archive that `pack` made.
    ///
    /// - Throws: `HTTPError` 400 for anything else, and for one that is damaged.
    static func unpack(_ archive: [UInt8]) throws(HTTPError) -> [UInt8] {
        let tar = try gunzip(archive)
        var members: [String: ArraySlice<UInt8>] = [:]
        var place = 0
        while members.count < Limits.members, place + Limits.block <= tar.count, tar[place] != 0 {
            let header = tar[place..<place + Limits.block]
            let name = String(decoding: header.prefix(100).prefix { $0 != 0 }, as: UTF8.self)
            let digits = header.dropFirst(124).prefix(11)
            guard let size = Int(String(decoding: digits, as: UTF8.self), radix: 8), size >= 0,
                size <= tar.count - place - Limits.block
            else { throw damaged }
            place += Limits.block
            members[name] = tar[place..<place + size]
            place += size + padding(size)
        }
        guard let content = members[state], let list = members[sums] else { throw damaged }
        let sum = Digest.hex(Digest.sha256(content))
        guard String(decoding: list, as: UTF8.self).lines.contains(where: { $0 == "\(sum)  \(state)" }) else {
            throw damaged
        }
        return Array(content)
    }

    private static let damaged = HTTPError(.badRequest, "the snapshot is corrupt. Use another copy of it")

    private static func gunzip(_ bytes: [UInt8]) throws(HTTPError) -> [UInt8] {
        guard bytes.starts(with: [0x1f, 0x8b, 8]) else {
            throw HTTPError(.badRequest, "this is not a snapshot in the format of 'consul snapshot save'")
        }
        var reader = ByteReader(bytes.dropFirst(3))
        var content: [UInt8] = []
        content.reserveCapacity(bytes.count)
        do {
            // Only what `gzip` writes has no flags.
            guard try reader.integer(UInt8.self) == 0 else { throw Origin.foreign }
            _ = try reader.raw(6)
            var isLast = false
            while !isLast {
                let kind = try reader.integer(UInt8.self)
                guard kind <= 1 else { throw Origin.foreign }
                isLast = kind == 1
                let count = try reader.integer(UInt16.self)
                guard try reader.integer(UInt16.self) == ~count else { throw damaged }
                content += try reader.raw(Int(count))
            }
            guard try reader.integer(UInt32.self) == checksum(content),
                try reader.integer(UInt32.self) == UInt32(truncatingIfNeeded: content.count), reader.isAtEnd
            else { throw damaged }
            return content
        } catch is Origin {
            throw HTTPError(
                .badRequest,
                "this snapshot was made by another program. Move keys with 'consul kv export' and 'consul kv import'")
        } catch {
            throw damaged
        }
    }

    private enum Origin: Error { case foreign }
}
