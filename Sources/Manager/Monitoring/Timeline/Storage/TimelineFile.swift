import FoundationEssentials
import Glibc
import Platform

/// The file with a manager's records. Each is one line, sealed with a data key: `1 KEY-NUMBER BASE64`. All calls block.
///
/// A line begins with its line feed, so a line that a crash has cut does not damage the next one.
struct TimelineFile: Sendable {
    /// What a file contains.
    struct Content: Sendable {
        var records: [TimelineRecord] = []
        var bytes = 0
        /// The lowest number of a key that has sealed a record; nil without records.
        var oldestKey: UInt32?
        var damagedLines = 0
    }

    private enum Limits {
        static let fileBytes = 256 << 20
        static let lineBytes = 64 << 10
    }

    private static let name = "timeline"
    private static let format = "1"

    let folder: String
    let keys: DataKeys

    var path: String { "\(folder)/\(Self.name)" }

    /// Reads the file, and removes the temporary files of rewrites that a crash has interrupted.
    func load() throws -> Content {
        for name in try Files.list(folder) where name.hasPrefix(Self.name + ".") && name.hasSuffix(".tmp") {
            try Files.unlink("\(folder)/\(name)")
        }
        return Files.exists(path) ? decode(try Files.read(path, limit: Limits.fileBytes)) : Content()
    }

    /// Adds records durably, or replaces the file with them.
    ///
    /// - Returns: the number of written bytes.
    func write(_ records: [TimelineRecord], with key: DataKey, replacing: Bool) throws -> Int {
        let bytes = try Self.encode(records, with: key)
        if replacing {
            try Files.replace(path, with: bytes, mode: 0o600)
        } else {
            let file = try Files.open(path, O_WRONLY | O_CREAT | O_APPEND, mode: 0o600)
            try Files.write(file.rawValue, bytes, path)
            try checked(fdatasync(file.rawValue), "fdatasync", path)
        }
        return bytes.count
    }

    static func encode(_ records: [TimelineRecord], with key: DataKey) throws -> [UInt8] {
        let cipher = key.cipher(for: name, at: [])
        return try records.flatMap { record in
            // Random nonces are safe for 2^32 records, which a manager does not write in the life of a key.
            let nonce = randomBytes(RecordCipher.nonceBytes)
            let sealed = cipher.seal(try JSON.encode(record), nonce: nonce, context: [])
            return Array("\n\(format) \(key.number) \(Data(sealed).base64EncodedString())".utf8)
        }
    }

    /// Skips the lines that do not open.
    func decode(_ bytes: [UInt8]) -> Content {
        let ciphers = Dictionary(keys.all.map { ($0.number, $0.cipher(for: Self.name, at: [])) }) { $1 }
        var content = Content(bytes: bytes.count)
        for line in bytes.split(separator: UInt8(ascii: "\n")) {
            let words = line.count > Limits.lineBytes ? [] : line.split(separator: UInt8(ascii: " "))
            guard words.count == 3, words[0].elementsEqual(Self.format.utf8),
                let number = UInt32(String(decoding: words[1], as: UTF8.self)),
                let sealed = Data(base64Encoded: Data(words[2])),
                let plain = ciphers[number]?.open(Array(sealed), context: []),
                let record = try? JSON.decode(TimelineRecord.self, from: plain)
            else {
                content.damagedLines += 1
                continue
            }
            content.records.append(record)
            content.oldestKey = min(content.oldestKey ?? number, number)
        }
        return content
    }
}
