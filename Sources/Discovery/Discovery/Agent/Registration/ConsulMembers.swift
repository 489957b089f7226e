import HTTP
import Platform

/// The members of an object in a Consul client's JSON. Clients spell the same one `TLSSkipVerify`, `tlsSkipVerify` or
/// `tls_skip_verify`.
struct ConsulMembers {
    struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(_ name: String) { stringValue = name }
        init(stringValue name: String) { stringValue = name }
        init?(intValue: Int) { nil }
    }

    private let container: KeyedDecodingContainer<Name>
    /// By their names without underscores, in lower case.
    private let names: [String: Name]

    init(_ decoder: any Decoder) throws {
        container = try decoder.container(keyedBy: Name.self)
        let names = container.allKeys.sorted { $0.stringValue < $1.stringValue }
        self.names = Dictionary(
            names.map { (Self.folded($0.stringValue), $0) }, uniquingKeysWith: { first, _ in first })
    }

    private static func folded(_ name: String) -> String {
        String(decoding: name.utf8.filter { $0 != UInt8(ascii: "_") }, as: UTF8.self).lowercased()
    }

    /// Nil if it is missing or null.
    func value<Value: Decodable>(_ name: String, as type: Value.Type = Value.self) throws -> Value? {
        guard let key = names[Self.folded(name)] else { return nil }
        return try container.decodeIfPresent(type, forKey: key)
    }

    func text(_ name: String) throws -> String { try value(name) ?? "" }
    func flag(_ name: String) throws -> Bool { try value(name) ?? false }
    func number(_ name: String) throws -> Int { try value(name) ?? 0 }
    func texts(_ name: String) throws -> [String] { try value(name) ?? [] }

    /// Zero where it is missing or empty.
    func duration(_ name: String) throws -> Duration { try value(name, as: ConsulDuration.self)?.duration ?? .zero }
}

/// A length of time as Consul's clients write it: `10s`, or a number of nanoseconds.
struct ConsulDuration: Codable {
    var duration: Duration

    init(_ duration: Duration) { self.duration = duration }

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let parsed: Duration?
        if let text = try? container.decode(String.self) {
            parsed = text.isEmpty ? .zero : QueryDuration.parse(text)
        } else {
            let number = try container.decode(Double.self)
            parsed = number.isFinite && (0...9e18).contains(number) ? .nanoseconds(Int64(number)) : nil
        }
        guard let parsed else {
            throw DecodingError.dataCorruptedError(
                in: container, debugDescription: "it must be a duration such as 10s or 1m30s")
        }
        duration = parsed
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(text)
    }

    var text: String {
        let nanoseconds = duration.nanoseconds
        return nanoseconds % 1_000_000 == 0 ? QueryDuration.text(duration) : "\(nanoseconds)ns"
    }
}
