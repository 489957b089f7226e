/// Where one value is written: what it has encoded so far.
final class JSONPlace: Encoder {
    private enum Shape {
        /// Nothing was encoded yet, or something without members, whose text is there.
        case plain(Range<Int>?)
        case object
        case array
    }

    private struct Part {
        /// With its quotes; empty in an array.
        var name: Range<Int>
        /// The first bytes of the name: mostly they say which of two comes first.
        var order: UInt64
        var text: Range<Int>
        /// The index in `nested` of a value that is written bit by bit, by somebody who was given its place.
        var place: Int?

        var unquotedName: Range<Int> { name.dropFirst().dropLast() }
    }

    /// Up to so many are sorted where they are.
    private static let fewParts = 32

    let output: JSONOutput
    private let start: Int
    // Unchecked for the same reason as `JSONOutput.text`.
    @exclusivity(unchecked) private var shape = Shape.plain(nil)
    @exclusivity(unchecked) private var parts: [Part] = []
    private var nested: [JSONPlace] = []

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    init(_ output: JSONOutput) {
        self.output = output
        start = output.text.count
    }

    // MARK: Parts

    var count: Int { parts.count }

    func add(_ name: String, _ write: (JSONOutput) throws -> Range<Int>) rethrows {
        let name = output.append(name)
        let order = order(of: name)
        let text = try write(output)
        parts.append(Part(name: name, order: order, text: text))
    }

    func add(_ write: (JSONOutput) throws -> Range<Int>) rethrows {
        let text = try write(output)
        parts.append(Part(name: 0..<0, order: 0, text: text))
    }

    /// A place for a value that others write.
    func place(_ name: String?) -> JSONPlace {
        let name = name.map { output.append($0) } ?? 0..<0
        let place = JSONPlace(output)
        parts.append(Part(name: name, order: order(of: name), text: 0..<0, place: nested.count))
        nested.append(place)
        return place
    }

    private func order(of name: Range<Int>) -> UInt64 { output.text.beginning(of: name.dropFirst().dropLast()) }

    func put(_ text: Range<Int>) { shape = .plain(text) }

    // MARK: The end

    /// Puts the value together, and says where its text stands.
    func close() -> Range<Int> {
        if case .plain(let text?) = shape { return text }
        let end = output.text.count
        compose(in: &output.text)
        output.text.remove(start..<end)
        return start..<output.text.count
    }

    /// Appends the whole value to the text that has its parts.
    private func compose(in text: inout JSONText) {
        switch shape {
        case .plain(let range): if let range { text.append(copyOf: range) } else { text.append(verbatim: "{}") }
        case .array: compose(in: &text, from: UInt8(ascii: "["), to: UInt8(ascii: "]"))
        case .object:
            Self.sort(&parts, in: text)
            compose(in: &text, from: UInt8(ascii: "{"), to: UInt8(ascii: "}"))
        }
    }

    /// Sorts members by name. Of two with the same name the later one counts.
    private static func sort(_ parts: inout [Part], in text: borrowing JSONText) {
        func comes(_ one: Part, before other: Part) -> Bool {
            one.order == other.order
                ? text.sorts(one.unquotedName, before: other.unquotedName) : one.order < other.order
        }
        if parts.count > Self.fewParts {
            parts.sort { comes($0, before: $1) || !comes($1, before: $0) && $0.name.lowerBound < $1.name.lowerBound }
        } else {
            for index in parts.indices.dropFirst() {
                var place = index
                while place > 0, comes(parts[place], before: parts[place - 1]) {
                    parts.swapAt(place, place - 1)
                    place -= 1
                }
            }
        }
        for index in parts.indices.dropFirst().reversed() where !comes(parts[index - 1], before: parts[index]) {
            parts.remove(at: index - 1)
        }
    }

    private func compose(in text: inout JSONText, from first: UInt8, to last: UInt8) {
        text.append(first)
        for (index, part) in parts.enumerated() {
            if index > 0 { text.append(UInt8(ascii: ",")) }
            if !part.name.isEmpty {
                text.append(copyOf: part.name)
                text.append(UInt8(ascii: ":"))
            }
            if let place = part.place { nested[place].compose(in: &text) } else { text.append(copyOf: part.text) }
        }
        text.append(last)
    }

    // MARK: Encoder

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        shape = .object
        parts.reserveCapacity(16)
        return KeyedEncodingContainer(JSONMembers<Key>(place: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        shape = .array
        return JSONElements(place: self)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { JSONSingle(place: self) }
}

private struct JSONMembers<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let place: JSONPlace
    var codingPath: [any CodingKey] { [] }

    func encodeNil(forKey key: Key) { place.add(key.stringValue) { $0.appendNull() } }

    func encode(_ value: some JSONScalar, forKey key: Key) throws {
        try place.add(key.stringValue) { try $0.append(value) }
    }

    func encode(_ value: some Encodable, forKey key: Key) throws {
        try place.add(key.stringValue) { try $0.append(value) }
    }

    func encode(_ value: String, forKey key: Key) { place.add(key.stringValue) { $0.append(value) } }

    /// Most members are absent. The default implementation looks up the metadata of the optional for each of them.
    func encodeIfPresent(_ value: (some Encodable)?, forKey key: Key) throws {
        if let value { try encode(value, forKey: key) }
    }

    func nestedContainer<Nested: CodingKey>(
        keyedBy type: Nested.Type, forKey key: Key
    ) -> KeyedEncodingContainer<Nested> { place.place(key.stringValue).container(keyedBy: type) }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
        place.place(key.stringValue).unkeyedContainer()
    }

    func superEncoder() -> any Encoder { place.place("super") }
    func superEncoder(forKey key: Key) -> any Encoder { place.place(key.stringValue) }
}

private struct JSONElements: UnkeyedEncodingContainer {
    let place: JSONPlace
    var codingPath: [any CodingKey] { [] }
    var count: Int { place.count }

    func encodeNil() { place.add { $0.appendNull() } }
    func encode(_ value: some JSONScalar) throws { try place.add { try $0.append(value) } }
    func encode(_ value: some Encodable) throws { try place.add { try $0.append(value) } }

    func nestedContainer<Nested: CodingKey>(keyedBy type: Nested.Type) -> KeyedEncodingContainer<Nested> {
        place.place(nil).container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { place.place(nil).unkeyedContainer() }
    func superEncoder() -> any Encoder { place.place(nil) }
}

private struct JSONSingle: SingleValueEncodingContainer {
    let place: JSONPlace
    var codingPath: [any CodingKey] { [] }

    func encodeNil() { place.put(place.output.appendNull()) }
    func encode(_ value: some JSONScalar) throws { place.put(try place.output.append(value)) }
    func encode(_ value: some Encodable) throws { place.put(try place.output.append(value)) }
}
