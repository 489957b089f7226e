/// A value that is written to JSON as one string, its description, and read from it.
public protocol CodedAsText: Codable, CustomStringConvertible {
    /// What such a value is called in errors, with its article.
    static var textName: String { get }

    /// Nil when the text is something else.
    init?(_ text: String)
}

extension CodedAsText {
    public init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let value = Self(text) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "not \(Self.textName): \(text)")
        }
        self = value
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }
}
