import Glibc
import Model
import Platform

/// Reads the files of an audit log in the order of their writing: whole lines, each once.
struct AuditLogReader: Sendable {
    /// Up to where a file was read. The file is known by its first bytes, which hold a time: names and inodes come again.
    struct Place: Sendable, Equatable {
        var beginning: [UInt8]
        var offset: Int

        init(beginning: [UInt8], offset: Int) {
            self.beginning = beginning
            self.offset = offset
        }

        /// `OFFSET BEGINNING`, the latter in hexadecimal digits.
        init?(_ text: String) {
            let parts = text.split(byte: " ")
            guard parts.count == 2, let offset = Int(parts[0]), offset >= 0,
                let beginning = Digest.bytes(hex: String(parts[1]))
            else { return nil }
            self.init(beginning: beginning, offset: offset)
        }

        var text: String { "\(offset) \(Digest.hex(beginning))" }
    }

    /// Every line is longer.
    private static let beginningBytes = 64
    private static let pieceBytes = 256 << 10

    let path: String
    /// As of the log's limits.
    var olderFiles = AuditLog.Limits().olderFiles
    /// Behind the last line that was read. Without one, or if its file is gone, the oldest file comes first.
    var place: Place?

    /// The next lines; nil if there are none yet.
    mutating func next() throws(SystemError) -> [UInt8]? {
        while true {
            let files = files()
            guard let oldest = files.indices.last else { return nil }
            let known = files.firstIndex { $0.beginning == place?.beginning }
            let index = known ?? oldest
            let start = Place(beginning: files[index].beginning, offset: known == nil ? 0 : place?.offset ?? 0)
            // Nil if the file has another name by now.
            guard let lines = try Self.lines(in: files[index].path, behind: start) else { continue }
            if !lines.isEmpty {
                place = Place(beginning: start.beginning, offset: start.offset + lines.count)
                return lines
            }
            // Nothing is added to a file that has a younger one.
            guard index > 0 else { return nil }
            place = Place(beginning: files[index - 1].beginning, offset: 0)
        }
    }

    /// The entries in the last 256 KiB of the log, the oldest first. Lines that are cut or damaged are left out.
    func newestEntries() throws(SystemError) -> [AuditListing.Entry] {
        var bytes: [UInt8] = []
        for (path, _) in files() where bytes.count < Self.pieceBytes {
            let file = try Files.open(path, O_RDONLY)
            let wanted = Self.pieceBytes - bytes.count
            try checked(lseek(file.rawValue, off_t(max(try Files.size(path) - wanted, 0)), SEEK_SET), "lseek", path)
            bytes = try Files.read(file.rawValue, upTo: wanted, path) + bytes
        }
        return bytes.split(separator: UInt8(ascii: "\n")).suffix(AuditListing.entryLimit).compactMap {
            try? JSON.decode(AuditListing.Entry.self, from: Array($0))
        }
    }

    /// The youngest first. Files only become older, so that none is missed if they are renamed meanwhile.
    private func files() -> [(path: String, beginning: [UInt8])] {
        (0...olderFiles).compactMap { number in
            let name = number == 0 ? path : "\(path).\(number)"
            guard let bytes = try? Self.beginning(of: name), bytes.count == Self.beginningBytes else { return nil }
            return (path: name, beginning: bytes)
        }
    }

    private static func beginning(of path: String) throws(SystemError) -> [UInt8] {
        let file = try Files.open(path, O_RDONLY)
        return try Files.read(file.rawValue, upTo: beginningBytes, path)
    }

    private static func lines(in path: String, behind place: Place) throws(SystemError) -> [UInt8]? {
        do {
            let file = try Files.open(path, O_RDONLY)
            guard try Files.read(file.rawValue, upTo: beginningBytes, path) == place.beginning else { return nil }
            try checked(lseek(file.rawValue, off_t(place.offset), SEEK_SET), "lseek", path)
            let piece = try Files.read(file.rawValue, upTo: pieceBytes, path)
            // The rest of a line that a full disk cut is never written.
            guard let end = piece.lastIndex(of: UInt8(ascii: "\n")) else { return [] }
            return Array(piece[...end])
        } catch {
            guard error.errno == ENOENT else { throw error }
            return nil
        }
    }
}
