internal import FoundationEssentials

/// The text of an encoding, as far as it has come. Each value in it is whole: one that has members is put together when all of them
/// are there (`JSONPlace`).
final class JSONOutput {
    private(set) var bytes: [UInt8] = []
    private var composed: [UInt8] = []

    /// malloc keeps blocks of up to 1 KB ready for each thread.
    init() { bytes.reserveCapacity(960) }

    /// Adds a value, and says where its text stands.
    func append<Value: Encodable>(_ value: Value) throws -> Range<Int> {
        if Value.self == Data.self, let data = value as? Data { return append(data.base64EncodedString()) }
        let place = JSONPlace(self)
        try value.encode(to: place)
        return place.close()
    }

    func append(_ scalar: some JSONScalar) throws -> Range<Int> {
        let start = bytes.count
        try scalar.write(to: &bytes)
        return start..<bytes.count
    }

    /// Adds text in quotes. What needs no escape is copied as a whole.
    func append(_ text: String) -> Range<Int> {
        let start = bytes.count
        text.write(to: &bytes)
        return start..<bytes.count
    }

    /// Adds a value that is encoded already.
    func append(encoded text: [UInt8]) -> Range<Int> {
        let start = bytes.count
        bytes += text
        return start..<bytes.count
    }

    func appendNull() -> Range<Int> {
        bytes += [0x6e, 0x75, 0x6c, 0x6c]
        return bytes.count - 4..<bytes.count
    }

    /// Puts one value in the place of all that was added since `start`, of which it is made.
    func compose(from start: Int, _ body: (_ parts: [UInt8], _ text: inout [UInt8]) -> Void) -> Range<Int> {
        composed.removeAll(keepingCapacity: true)
        body(bytes, &composed)
        bytes.removeSubrange(start...)
        bytes += composed
        return start..<bytes.count
    }
}

/// A value without members that JSON has a word for.
protocol JSONScalar: Encodable {
    func write(to text: inout [UInt8]) throws
}

extension Bool: JSONScalar {
    func write(to text: inout [UInt8]) { text += self ? Array("true".utf8) : Array("false".utf8) }
}

extension String: JSONScalar {
    func write(to text: inout [UInt8]) {
        text.append(UInt8(ascii: "\""))
        var copy = self
        copy.withUTF8 { bytes in
            if bytes.contains(where: \.isEscapedInJSON) {
                for byte in bytes { byte.writeEscaped(to: &text) }
            } else {
                text.append(contentsOf: bytes)
            }
        }
        text.append(UInt8(ascii: "\""))
    }
}

extension UInt8 {
    fileprivate var isEscapedInJSON: Bool { self < 0x20 || self == UInt8(ascii: "\"") || self == UInt8(ascii: "\\") }

    fileprivate func writeEscaped(to text: inout [UInt8]) {
        guard isEscapedInJSON else { return text.append(self) }
        text.append(UInt8(ascii: "\\"))
        switch self {
        case 0x08: text.append(UInt8(ascii: "b"))
        case 0x09: text.append(UInt8(ascii: "t"))
        case 0x0a: text.append(UInt8(ascii: "n"))
        case 0x0c: text.append(UInt8(ascii: "f"))
        case 0x0d: text.append(UInt8(ascii: "r"))
        case 0..<0x20: text += "u00\(self < 0x10 ? "0" : "")\(String(self, radix: 16))".utf8
        default: text.append(self)
        }
    }
}

extension JSONScalar where Self: BinaryInteger {
    func write(to text: inout [UInt8]) { text += "\(self)".utf8 }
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
    func write(to text: inout [UInt8]) throws {
        guard isFinite else {
            throw EncodingError.invalidValue(
                self, .init(codingPath: [], debugDescription: "JSON has no word for \(self)"))
        }
        let digits = description
        text += digits.hasSuffix(".0") ? digits.utf8.dropLast(2) : digits.utf8[...]
    }
}

extension Double: JSONScalar {}
extension Float: JSONScalar {}
