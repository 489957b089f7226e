internal import FoundationEssentials

/// Decodes one value of a JSON document.
struct JSONValueDecoder: Decoder, SingleValueDecodingContainer {
    let source: JSONSource
    let index: Int

    var codingPath: [any CodingKey] { source.path(to: index) }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    var token: JSONSource.Token { source.tokens[index] }
    fileprivate var isNull: Bool { source.isNull(token) }
    /// Whether it is a `null` that is read as an empty value.
    private var countsAsEmpty: Bool { source.isLenient && isNull }

    // MARK: Decoder

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard token.kind == .object || countsAsEmpty else { throw mismatch([String: String].self) }
        return KeyedDecodingContainer(JSONObject<Key>(value: self))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard token.kind == .array || countsAsEmpty else { throw mismatch([String].self) }
        return JSONArray(value: self)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    // MARK: Values

    func decodeNil() -> Bool { isNull }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        // The elements of lists and dictionaries come here, and most of them are strings.
        if type == String.self { return unsafeBitCast(try decode(String.self), to: type) }
        if let reads = source.reads { return try decodeInRequest(type, reads) }
        return try type == Data.self ? base64(type) : type.init(from: self)
    }

    @inline(never) private func decodeInRequest<Value: Decodable>(_ type: Value.Type, _ reads: JSONReads) throws
        -> Value
    {
        reads.ignoreFields(of: type, in: self)
        // Clients send a string where a list of one is meant.
        if type == [String].self, let text = try? decode(String.self), let list = [text] as? Value { return list }
        return try type.init(from: self)
    }

    /// Not inlined: the cast would look up the metadata of an optional for every value that is decoded.
    @inline(never) private func base64<Value>(_ type: Value.Type) throws -> Value {
        guard let data = try Data(base64Encoded: decode(String.self)) as? Value else { throw damaged("not base64") }
        return data
    }

    func decode(_ type: String.Type) throws -> String {
        guard token.kind == .string || token.kind == .escaped else {
            if countsAsEmpty { return "" }
            throw mismatch(type)
        }
        guard let text = source.text(of: token) else { throw damaged("not a text in UTF-8") }
        return text
    }

    func decode(_ type: Bool.Type) throws -> Bool {
        guard token.kind == .word, !isNull else { throw mismatch(type) }
        return source.bytes[Int(token.start)] == UInt8(ascii: "t")
    }

    func decode(_ type: Double.Type) throws -> Double {
        guard token.kind == .number else { throw mismatch(type) }
        let digits = source.bytes[Int(token.start)..<Int(token.end)]
        guard let number = Double(String(decoding: digits, as: UTF8.self)), number.isFinite else {
            throw damaged("a number that is too large")
        }
        return number
    }

    func decode(_ type: Float.Type) throws -> Float { Float(try decode(Double.self)) }

    func decode<Number: FixedWidthInteger & Decodable>(_ type: Number.Type) throws -> Number {
        guard token.kind == .number else { throw mismatch(type) }
        if let number = integer(type) { return number }
        if let number = Number(exactly: try decode(Double.self)) { return number }
        throw source.reads == nil ? damaged("does not fit in \(type)") : mismatch(type)
    }

    /// Nil where there are other characters than digits, or too many.
    private func integer<Number: FixedWidthInteger>(_ type: Number.Type) -> Number? {
        let isNegative = source.bytes[Int(token.start)] == UInt8(ascii: "-")
        var number: Number = 0
        for index in Int(token.start) + (isNegative ? 1 : 0)..<Int(token.end) {
            let byte = source.bytes[index]
            guard (0x30...0x39).contains(byte) else { return nil }
            let (shifted, isTooLarge) = number.multipliedReportingOverflow(by: 10)
            let digit = Number(truncatingIfNeeded: byte - 0x30)
            let (sum, overflows) =
                isNegative ? shifted.subtractingReportingOverflow(digit) : shifted.addingReportingOverflow(digit)
            if isTooLarge || overflows { return nil }
            number = sum
        }
        return number
    }

    // MARK: Errors

    func mismatch(_ type: Any.Type) -> DecodingError {
        if isNull { return .valueNotFound(type, .init(codingPath: codingPath, debugDescription: "null")) }
        return .typeMismatch(type, .init(codingPath: codingPath, debugDescription: "not a \(type)"))
    }

    fileprivate func damaged(_ reason: String) -> DecodingError {
        .dataCorrupted(.init(codingPath: codingPath, debugDescription: reason))
    }
}

private struct JSONObject<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let value: JSONValueDecoder
    /// Where the members of a large object are: a dictionary asks for each of them.
    private let places: [String: Int]?
    private let ignoresCase: Bool

    init(value: JSONValueDecoder) {
        self.value = value
        ignoresCase = value.source.isLenient && !Self.isDictionary
        if ignoresCase {
            places = value.source.foldedMembers(of: value.index)
        } else {
            places = Int(value.token.next) - value.index > 512 ? value.source.members(of: value.index) : nil
        }
    }

    /// Only the key type of a dictionary accepts every name, even an empty one.
    @inline(never) private static var isDictionary: Bool { Key(stringValue: "") != nil }

    var codingPath: [any CodingKey] { value.codingPath }

    var allKeys: [Key] {
        // A request may repeat a name.
        if value.source.reads != nil {
            return value.source.members(of: value.index).keys.sorted().compactMap(Key.init(stringValue:))
        }
        var keys: [Key] = []
        var index = value.index + 1
        while index < Int(value.token.next) {
            if let key = value.source.text(of: value.source.tokens[index]).flatMap({ Key(stringValue: $0) }) {
                keys.append(key)
            }
            index = Int(value.source.tokens[index + 1].next)
        }
        return keys
    }

    /// The member of that name.
    private func find(_ name: String) -> JSONValueDecoder? {
        if let reads = value.source.reads {
            return reads.field(name, of: value).map { JSONValueDecoder(source: value.source, index: $0) }
        }
        if let places {
            return places[ignoresCase ? JSONSource.folded(name) : name].map {
                JSONValueDecoder(source: value.source, index: $0)
            }
        }
        return value.source.member(name, of: value.index).map { JSONValueDecoder(source: value.source, index: $0) }
    }

    /// Finds a member, and records that it is read.
    private func read(_ key: some CodingKey) -> JSONValueDecoder? {
        guard let found = find(key.stringValue) else { return nil }
        value.source.reads?.keys[found.index] = key
        return found
    }

    private func member(_ key: some CodingKey) throws -> JSONValueDecoder {
        if let found = read(key) { return found }
        throw DecodingError.keyNotFound(
            key, .init(codingPath: codingPath, debugDescription: "no field \(key.stringValue)"))
    }

    /// Nil where the member is absent or null.
    private func present(_ key: Key) -> JSONValueDecoder? { read(key).flatMap { $0.isNull ? nil : $0 } }

    func contains(_ key: Key) -> Bool { find(key.stringValue) != nil }
    func decodeNil(forKey key: Key) throws -> Bool { try member(key).isNull }

    func decode(_ type: Bool.Type, forKey key: Key) throws -> Bool { try member(key).decode(type) }
    func decode(_ type: String.Type, forKey key: Key) throws -> String { try member(key).decode(type) }
    func decode(_ type: Double.Type, forKey key: Key) throws -> Double { try member(key).decode(type) }
    func decode(_ type: Float.Type, forKey key: Key) throws -> Float { try member(key).decode(type) }
    func decode<Number: FixedWidthInteger & Decodable>(_ type: Number.Type, forKey key: Key) throws -> Number {
        try member(key).decode(type)
    }
    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        try member(key).decode(type)
    }

    // Most members of most objects are absent: one search tells.
    func decodeIfPresent(_ type: Bool.Type, forKey key: Key) throws -> Bool? { try present(key)?.decode(type) }
    func decodeIfPresent(_ type: String.Type, forKey key: Key) throws -> String? { try present(key)?.decode(type) }
    func decodeIfPresent(_ type: Int.Type, forKey key: Key) throws -> Int? { try present(key)?.decode(type) }
    func decodeIfPresent<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value? {
        try present(key)?.decode(type)
    }

    func nestedContainer<Nested: CodingKey>(
        keyedBy type: Nested.Type, forKey key: Key
    ) throws -> KeyedDecodingContainer<Nested> { try member(key).container(keyedBy: type) }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        try member(key).unkeyedContainer()
    }

    func superDecoder() throws -> any Decoder { try member(JSONKey("super")) }
    func superDecoder(forKey key: Key) throws -> any Decoder { try member(key) }
}

private struct JSONArray: UnkeyedDecodingContainer {
    private let source: JSONSource
    private let index: Int
    private var next: Int
    private let end: Int
    private(set) var currentIndex = 0

    init(value: JSONValueDecoder) {
        source = value.source
        index = value.index
        next = value.index + 1
        end = Int(value.token.next)
    }

    var codingPath: [any CodingKey] { source.path(to: index) }
    var isAtEnd: Bool { next >= end }
    /// Counted: arrays are made with room for all.
    var count: Int? {
        var (count, place) = (0, index + 1)
        while place < end {
            count += 1
            place = Int(source.tokens[place].next)
        }
        return count
    }

    private mutating func take() throws -> JSONValueDecoder {
        guard !isAtEnd else {
            throw DecodingError.valueNotFound(
                Any.self,
                .init(codingPath: codingPath + [JSONKey(currentIndex)], debugDescription: "the array has ended"))
        }
        source.reads?.keys[next] = JSONKey(currentIndex)
        defer {
            next = Int(source.tokens[next].next)
            currentIndex += 1
        }
        return JSONValueDecoder(source: source, index: next)
    }

    mutating func decodeNil() throws -> Bool {
        guard !isAtEnd, JSONValueDecoder(source: source, index: next).isNull else { return false }
        _ = try take()
        return true
    }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try take().decode(type) }

    mutating func nestedContainer<Nested: CodingKey>(
        keyedBy type: Nested.Type
    ) throws -> KeyedDecodingContainer<Nested> { try take().container(keyedBy: type) }

    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { try take().unkeyedContainer() }
    mutating func superDecoder() throws -> any Decoder { try take() }
}
