/// Reads the fields of a Protocol Buffers message, one after the other. Fields that a caller does not know are passed over.
///
/// Source: protobuf.dev, "Encoding".
public struct ProtobufReader: Sendable {
    /// Why bytes are no message.
    public struct Malformed: Error, Equatable, CustomStringConvertible {
        public let description: String

        public init(description: String) { self.description = description }
    }

    /// A field, and what it has.
    public struct Field: Sendable {
        fileprivate enum Value: Sendable {
            case number(UInt64)
            case bytes(ArraySlice<UInt8>)
        }

        public let number: Int
        fileprivate let value: Value
    }

    private var bytes: ArraySlice<UInt8>

    public init(_ bytes: [UInt8]) { self.bytes = bytes[...] }

    init(_ bytes: ArraySlice<UInt8>) { self.bytes = bytes }

    /// The next field; nil at the end.
    public mutating func next() throws(Malformed) -> Field? {
        if bytes.isEmpty { return nil }
        let key = try variable()
        guard let number = Int(exactly: key >> 3), (1..<1 << 29).contains(number) else {
            throw Malformed(description: "\(key >> 3) is not a field number")
        }
        switch key & 7 {
        case 0: return Field(number: number, value: .number(try variable()))
        case 1: return Field(number: number, value: .number(try fixed(8)))
        case 2: return Field(number: number, value: .bytes(try take(try variable(), of: number)))
        case 5: return Field(number: number, value: .number(try fixed(4)))
        default: throw Malformed(description: "field \(number) has the unknown type \(key & 7)")
        }
    }

    private mutating func variable() throws(Malformed) -> UInt64 {
        var result: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            guard let byte = bytes.popFirst() else { throw Malformed(description: "a number is cut short") }
            if shift == 63, byte > 1 { break }
            result |= UInt64(byte & 0x7F) << UInt64(shift)
            if byte & 0x80 == 0 { return result }
        }
        throw Malformed(description: "a number is longer than 64 bits")
    }

    private mutating func fixed(_ count: Int) throws(Malformed) -> UInt64 {
        guard bytes.count >= count else { throw Malformed(description: "a number is cut short") }
        defer { bytes = bytes.dropFirst(count) }
        return bytes.prefix(count).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    private mutating func take(_ count: UInt64, of number: Int) throws(Malformed) -> ArraySlice<UInt8> {
        guard count <= UInt64(bytes.count) else {
            throw Malformed(description: "field \(number) has \(count) bytes, of which \(bytes.count) are there")
        }
        defer { bytes = bytes.dropFirst(Int(count)) }
        return bytes.prefix(Int(count))
    }
}

extension ProtobufReader.Field {
    private func content() throws(ProtobufReader.Malformed) -> ArraySlice<UInt8> {
        guard case .bytes(let bytes) = value else {
            throw ProtobufReader.Malformed(description: "field \(number) is a number where bytes are expected")
        }
        return bytes
    }

    /// Of `bytes`.
    public func bytes() throws(ProtobufReader.Malformed) -> [UInt8] { Array(try content()) }

    /// Of `string`.
    public func text() throws(ProtobufReader.Malformed) -> String {
        guard let text = String(validating: try content(), as: UTF8.self) else {
            throw ProtobufReader.Malformed(description: "field \(number) is not UTF-8")
        }
        return text
    }

    /// Of a message within the message.
    public func message() throws(ProtobufReader.Malformed) -> ProtobufReader { ProtobufReader(try content()) }

    /// Of all unsigned integers, and of enumerations.
    public func unsigned() throws(ProtobufReader.Malformed) -> UInt64 {
        guard case .number(let value) = value else {
            throw ProtobufReader.Malformed(description: "field \(number) has bytes where a number is expected")
        }
        return value
    }

    /// Of `int32` and `int64`.
    public func signed() throws(ProtobufReader.Malformed) -> Int64 { Int64(bitPattern: try unsigned()) }

    /// Of `bool`.
    public func flag() throws(ProtobufReader.Malformed) -> Bool { try unsigned() != 0 }

    /// One entry of a map whose keys are texts. `read` gets its value's field, if it has one.
    public func entry<Value>(
        _ missing: Value, _ read: (ProtobufReader.Field) throws(ProtobufReader.Malformed) -> Value
    ) throws(ProtobufReader.Malformed) -> (key: String, value: Value) {
        var (key, value, reader) = ("", missing, try message())
        while let field = try reader.next() {
            switch field.number {
            case 1: key = try field.text()
            case 2: value = try read(field)
            default: break
            }
        }
        return (key, value)
    }

    /// One entry of a `map<string, string>`.
    public func textEntry() throws(ProtobufReader.Malformed) -> (key: String, value: String) {
        try entry("") { field throws(ProtobufReader.Malformed) in try field.text() }
    }
}
