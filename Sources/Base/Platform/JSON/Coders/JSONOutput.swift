internal import FoundationEssentials

/// The text of an encoding, as far as it has come. Each value in it is whole: one that has members is put together when all of them
/// are there (`JSONPlace`).
final class JSONOutput {
    /// No access to it calls the code of an encoded type, so accesses cannot overlap. Checking that takes a tenth of the time.
    @exclusivity(unchecked) var text = JSONText()

    /// Adds a value, and says where its text stands.
    func append<Value: Encodable>(_ value: Value) throws -> Range<Int> {
        if let string = value.ifExactly(String.self) { return append(string) }
        if let time = value.ifExactly(Timestamp.self) { return append(time.description) }
        if let data = value.ifExactly(Data.self) { return append(data.base64EncodedString()) }
        let place = JSONPlace(self)
        try value.encode(to: place)
        return place.close()
    }

    func append(_ scalar: some JSONScalar) throws -> Range<Int> {
        let start = text.count
        try scalar.write(to: &text)
        return start..<text.count
    }

    /// Adds text in quotes. What needs no escape is copied as a whole.
    func append(_ string: String) -> Range<Int> {
        let start = text.count
        string.write(to: &text)
        return start..<text.count
    }

    /// Adds a value that is encoded already.
    func append(encoded bytes: [UInt8]) -> Range<Int> {
        let start = text.count
        bytes.withUnsafeBufferPointer { text.append($0) }
        return start..<text.count
    }

    func appendNull() -> Range<Int> {
        text.append(verbatim: "null")
        return text.count - 4..<text.count
    }
}

extension Encodable {
    /// The value if it has exactly this type. Unlike `as?`, it only compares the two types.
    @inline(__always) fileprivate func ifExactly<Other>(_ type: Other.Type) -> Other? {
        Self.self == type ? unsafeBitCast(self, to: type) : nil
    }
}

/// A value without members that JSON has a word for.
protocol JSONScalar: Encodable {
    func write(to text: inout JSONText) throws
}

extension Bool: JSONScalar {
    func write(to text: inout JSONText) { text.append(verbatim: self ? "true" : "false") }
}

extension String: JSONScalar {
    func write(to text: inout JSONText) {
        text.append(UInt8(ascii: "\""))
        var copy = self
        copy.withUTF8 { bytes in
            var rest = bytes
            while true {
                let plain = JSONEscapes.plainLength(of: rest)
                text.append(UnsafeBufferPointer(rebasing: rest[..<plain]))
                guard plain < rest.count else { return }
                rest[plain].writeEscaped(to: &text)
                rest = UnsafeBufferPointer(rebasing: rest[(plain + 1)...])
            }
        }
        text.append(UInt8(ascii: "\""))
    }
}

extension UInt8 {
    fileprivate func writeEscaped(to text: inout JSONText) {
        guard self < 0x80 else { return text.append(self) }
        text.append(UInt8(ascii: "\\"))
        switch self {
        case 0x08: text.append(UInt8(ascii: "b"))
        case 0x09: text.append(UInt8(ascii: "t"))
        case 0x0a: text.append(UInt8(ascii: "n"))
        case 0x0c: text.append(UInt8(ascii: "f"))
        case 0x0d: text.append(UInt8(ascii: "r"))
        case 0..<0x20: text.append(verbatim: "u00\(self < 0x10 ? "0" : "")\(String(self, radix: 16))")
        default: text.append(self)
        }
    }
}

extension JSONScalar where Self: BinaryInteger {
    func write(to text: inout JSONText) { text.append(verbatim: description) }
}

extension Int: JSONScalar {}
extension Int8: JSONScalar {}
extension Int16: JSONScalar {}
extension Int32: JSONScalar {}
extension Int64: JSONScalar {}
extension UInt: JSONScalar {}
extension UInt8: JSONScalar {}
extension UInt16: JSONScalar {}
extension UInt32: JSONScalar {}
extension UInt64: JSONScalar {}

extension JSONScalar where Self: BinaryFloatingPoint & CustomStringConvertible {
    /// Whole numbers have no point, as Foundation writes them.
    func write(to text: inout JSONText) throws {
        guard isFinite else {
            throw EncodingError.invalidValue(
                self, .init(codingPath: [], debugDescription: "JSON cannot represent \(self)"))
        }
        let digits = description
        text.append(verbatim: digits.hasSuffix(".0") ? String(digits.dropLast(2)) : digits)
    }
}

extension Double: JSONScalar {}
extension Float: JSONScalar {}
