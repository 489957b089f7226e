extension DecodingError {
    /// The problem in words for users: which member it is, and what is wrong with it.
    public var reason: String {
        switch self {
        case .keyNotFound(let key, let context): "\(Self.subject(context.codingPath + [key])) is missing"
        case .valueNotFound(_, let context): "\(Self.subject(context.codingPath)) must not be null"
        case .typeMismatch(let type, let context): "\(Self.subject(context.codingPath)) must be \(Self.kind(of: type))"
        case .dataCorrupted(let context):
            context.codingPath.isEmpty
                ? context.debugDescription : "\(Self.subject(context.codingPath)): \(context.debugDescription)"
        @unknown default: "the document has an unexpected form"
        }
    }

    private static func subject(_ keys: [any CodingKey]) -> String {
        let path = keys.map { key in key.intValue.map { "[\($0)]" } ?? key.stringValue }.joined(separator: ".")
        return keys.isEmpty ? "the document" : "member '\(Terminal.harmless(String(path.prefix(300))))'"
    }

    private static func kind(of type: Any.Type) -> String {
        switch type {
        case is any ExpressibleByDictionaryLiteral.Type: "an object"
        case is any ExpressibleByArrayLiteral.Type: "a list"
        default: "a \(type)"
        }
    }
}
