/// The JSON of an API request, decoded as Docker does it. It records which fields the model has read.
///
/// Field names match in any letter case, and a string may stand for a list of one string.
public struct RequestDocument {
    /// No client's request is nested deeper.
    private static let depthLimit: Int = 32

    private let reads: JSONReads
    private let source: JSONSource

    /// - Parameter ignoredFields: the fields that a type accepts without reading them.
    /// - Throws: `DecodingError` if the bytes are not JSON, or are nested too deeply.
    public init(_ bytes: [UInt8], ignoredFields: @escaping (Any.Type) -> Set<String>) throws {
        reads = JSONReads(ignoredFields: ignoredFields)
        source = try JSONSource(bytes, reads: reads)
        try validate(0, depth: 0)
    }

    /// Decodes the whole document.
    ///
    /// - Throws: `DecodingError` with the path of what is wrong.
    public func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try value(0).decode(type) }

    /// The path of the first field that `decode` did not read and that is not empty: null, false, 0, `""` or `"default"`.
    public var firstUnreadField: String? { firstUnread(0, at: "") }

    /// A name that an object has in two Unicode spellings, which would become one key of a dictionary.
    public var lookalikeName: LookalikeName? {
        for object in source.tokens.indices where source.tokens[object].kind == .object {
            var seen: [String: Bool] = [:]
            for index in children(of: object) {
                guard let name = source.text(of: source.tokens[index - 1]) else { continue }
                if seen[name] != nil, seen[bytes: name] == nil { return LookalikeName(name) }
                seen[name] = true
            }
        }
        return nil
    }

    private func value(_ index: Int) -> JSONValueDecoder { JSONValueDecoder(source: source, index: index) }

    /// The tokens of an array's elements, or of an object's values.
    private func children(of parent: Int) -> [Int] {
        let names = source.tokens[parent].kind == .object ? 1 : 0
        var (children, index) = ([Int](), parent + 1)
        while index < Int(source.tokens[parent].next) {
            children.append(index + names)
            index = Int(source.tokens[index + names].next)
        }
        return children
    }

    private func validate(_ index: Int, depth: Int) throws {
        guard depth <= Self.depthLimit else {
            throw DecodingError.dataCorrupted(
                .init(codingPath: [], debugDescription: "nested more than \(Self.depthLimit) deep"))
        }
        let value = value(index)
        // The scanner accepts half a surrogate pair, and a number that is too large for a Double.
        if value.token.kind == .escaped && source.text(of: value.token) == nil
            || value.token.kind == .number && (try? value.decode(Double.self)) == nil
        {
            throw value.mismatch([String: String].self)
        }
        // Of a repeated name, only the first value counts.
        let nested = value.token.kind == .object ? source.members(of: index).values.sorted() : children(of: index)
        for child in nested { try validate(child, depth: depth + 1) }
    }

    private func firstUnread(_ index: Int, at path: String) -> String? {
        guard !reads.ignored.contains(index) else { return nil }
        switch source.tokens[index].kind {
        case .object:
            let fields = source.members(of: index).sorted { $0.key < $1.key }
            // Another spelling of a field that was read is ignored.
            let known = Set(fields.filter { isRead($0.value) }.map { $0.key.lowercased() })
            for (name, field) in fields where isRead(field) || !known.contains(name.lowercased()) {
                if let unread = firstUnread(field, at: path.isEmpty ? name : "\(path).\(name)") { return unread }
            }
        case .array:
            for (number, element) in children(of: index).enumerated() {
                if let unread = firstUnread(element, at: "\(path)[\(number)]") { return unread }
            }
        default: if !isRead(index), !isEmpty(value(index)) { return path }
        }
        return nil
    }

    private func isRead(_ index: Int) -> Bool {
        index == 0 || reads.keys[index] != nil || reads.ignored.contains(index)
    }

    private func isEmpty(_ value: JSONValueDecoder) -> Bool {
        switch value.token.kind {
        case .number: (try? value.decode(Double.self)) == 0
        case .word: (try? value.decode(Bool.self)) != true
        default: ["", "default"].contains(source.text(of: value.token))
        }
    }
}
