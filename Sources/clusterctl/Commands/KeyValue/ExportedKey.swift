import FoundationEssentials
import HTTP
import Platform

/// One key in a file of `consul kv export`.
struct ExportedKey: Sendable, Equatable {
    enum Limits {
        static let key = 4096
        static let value = 512 << 10
        /// Bytes of JSON: a value in base64, and a key of escapes.
        static let entry = 1 << 20
    }

    struct Mistake: Error, CustomStringConvertible { let description: String }

    private struct Entry: Decodable {
        var key: String
        var flags: UInt64?
        var value: String?
    }

    /// As the API has it.
    private struct Stored: Decodable {
        var key: String
        var flags: UInt64
        var value: String?

        enum CodingKeys: String, CodingKey {
            case key = "Key"
            case flags = "Flags"
            case value = "Value"
        }
    }

    var key: String
    var flags: UInt64 = 0
    /// Base64.
    var value = ""

    init(key: String, flags: UInt64, value: String) { (self.key, self.flags, self.value) = (key, flags, value) }

    /// - Parameters:
    ///   - json: an entry of an exported file.
    ///   - prefix: is put before its key.
    init(exported json: [UInt8], prefix: String = "") throws {
        let entry = try HTTPJSON.decode(Entry.self, from: json)
        key = prefix + entry.key
        flags = entry.flags ?? 0
        value = entry.value ?? ""
        guard !entry.key.isEmpty, key.utf8.count <= Limits.key else {
            throw Mistake(description: "the key must have 1 to \(Limits.key) bytes")
        }
        guard let data = Data(base64Encoded: value) else {
            throw Mistake(description: "field 'value' of \(Terminal.harmless(key)) must be base64")
        }
        guard data.count <= Limits.value else {
            throw Mistake(description: "the value of \(Terminal.harmless(key)) is longer than \(Limits.value) bytes")
        }
    }

    /// - Parameter json: an entry of the API.
    init(stored json: [UInt8]) throws {
        let entry = try HTTPJSON.decode(Stored.self, from: json)
        (key, flags, value) = (entry.key, entry.flags, entry.value ?? "")
    }

    /// Indented as Consul does it.
    var text: String {
        "\t{\n\t\t\"key\": \(JSON.quoted(key)),\n\t\t\"flags\": \(flags),\n\t\t\"value\": \"\(value)\"\n\t}"
    }

    /// An operation of a transaction that sets it.
    var operation: String {
        "{\"KV\":{\"Verb\":\"set\",\"Key\":\(JSON.quoted(key)),\"Flags\":\(flags),\"Value\":\"\(value)\"}}"
    }
}
