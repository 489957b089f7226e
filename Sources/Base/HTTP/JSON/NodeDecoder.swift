/// Reads a model from a client's JSON as Docker does: the case of members' names does not matter.
struct NodeDecoder: Decoder {
    let node: JSONNode
    let codingPath: [any CodingKey]
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    init(_ node: JSONNode, at path: [any CodingKey] = []) {
        self.node = node
        codingPath = path
        node.isRead = true
    }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        if let tolerant = type as? any AcceptsWithoutEffect.Type {
            for name in tolerant.acceptedWithoutEffect { node.member(name)?.markAllRead() }
        }
        // Clients send a string where a list of one is meant.
        if type == [String].self, case .text(let text) = node.content, let list = [text] as? Value { return list }
        return try type.init(from: self)
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard case .members = node.content else { throw mismatch([String: String].self) }
        return KeyedDecodingContainer(Members(decoder: self))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard case .list(let values) = node.content else { throw mismatch([String].self) }
        return Elements(decoder: self, values: values)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { Single(decoder: self) }

    fileprivate func mismatch(_ type: Any.Type) -> DecodingError {
        let context = DecodingError.Context(codingPath: codingPath, debugDescription: "")
        if case .null = node.content { return .valueNotFound(type, context) }
        return .typeMismatch(type, context)
    }

    // MARK: Members

    private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let decoder: NodeDecoder
        var codingPath: [any CodingKey] { decoder.codingPath }

        var allKeys: [Key] {
            guard case .members(let members) = decoder.node.content else { return [] }
            return members.keys.compactMap { Key(stringValue: $0) }
        }

        func contains(_ key: Key) -> Bool { decoder.node.member(key.stringValue) != nil }

        private func decoder(for key: some CodingKey) throws -> NodeDecoder {
            guard let member = decoder.node.member(key.stringValue) else {
                throw DecodingError.keyNotFound(key, .init(codingPath: codingPath, debugDescription: ""))
            }
            return NodeDecoder(member, at: codingPath + [key])
        }

        func decodeNil(forKey key: Key) throws -> Bool { try decoder(for: key).node.isNull }

        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            try Single(decoder: decoder(for: key)).decode(type)
        }

        func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type, forKey key: Key
        ) throws -> KeyedDecodingContainer<Nested> { try decoder(for: key).container(keyedBy: type) }

        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try decoder(for: key).unkeyedContainer()
        }

        func superDecoder() throws -> any Decoder { decoder }
        func superDecoder(forKey key: Key) throws -> any Decoder { try decoder(for: key) }
    }

    // MARK: Elements

    private struct Place: CodingKey {
        let intValue: Int?
        var stringValue: String { "\(intValue ?? 0)" }
        init(intValue: Int) { self.intValue = intValue }
        init?(stringValue: String) { nil }
    }

    private struct Elements: UnkeyedDecodingContainer {
        let decoder: NodeDecoder
        let values: [JSONNode]
        var currentIndex = 0
        var codingPath: [any CodingKey] { decoder.codingPath }
        var count: Int? { values.count }
        var isAtEnd: Bool { currentIndex >= values.count }

        private mutating func next() throws -> NodeDecoder {
            let path = codingPath + [Place(intValue: currentIndex)]
            guard !isAtEnd else {
                throw DecodingError.valueNotFound(Any.self, .init(codingPath: path, debugDescription: ""))
            }
            defer { currentIndex += 1 }
            return NodeDecoder(values[currentIndex], at: path)
        }

        mutating func decodeNil() throws -> Bool {
            guard !isAtEnd, values[currentIndex].isNull else { return false }
            currentIndex += 1
            return true
        }

        mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
            try Single(decoder: next()).decode(type)
        }

        mutating func nestedContainer<Nested: CodingKey>(
            keyedBy type: Nested.Type
        ) throws -> KeyedDecodingContainer<Nested> { try next().container(keyedBy: type) }

        mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
            try next().unkeyedContainer()
        }

        mutating func superDecoder() throws -> any Decoder { try next() }
    }

    // MARK: One value

    private struct Single: SingleValueDecodingContainer {
        let decoder: NodeDecoder
        var codingPath: [any CodingKey] { decoder.codingPath }

        func decodeNil() -> Bool { decoder.node.isNull }

        func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
            let plain: Any?
            switch type {
            case is String.Type: plain = if case .text(let text) = decoder.node.content { text } else { nil }
            case is Bool.Type: plain = if case .truth(let truth) = decoder.node.content { truth } else { nil }
            case is Double.Type: plain = decoder.node.number
            case is Float.Type: plain = decoder.node.number.map { Float($0) }
            case let integer as any FixedWidthInteger.Type: plain = decoder.node.integer(integer)
            default: return try decoder.decode(type)
            }
            guard let value = plain as? Value else { throw decoder.mismatch(type) }
            return value
        }
    }
}

extension JSONNode {
    fileprivate var isNull: Bool { if case .null = content { true } else { false } }

    fileprivate var number: Double? {
        switch content {
        case .whole(let number): Double(number)
        case .natural(let number): Double(number)
        case .real(let number): number
        default: nil
        }
    }

    fileprivate func integer<Integer: FixedWidthInteger>(_ type: Integer.Type) -> Any? {
        switch content {
        case .whole(let number): Integer(exactly: number)
        case .natural(let number): Integer(exactly: number)
        default: nil
        }
    }

    fileprivate func markAllRead() {
        isRead = true
        switch content {
        case .members(let members): for value in members.values { value.markAllRead() }
        case .list(let values): for value in values { value.markAllRead() }
        default: break
        }
    }
}
