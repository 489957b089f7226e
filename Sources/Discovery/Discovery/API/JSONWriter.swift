/// Writes JSON piece by piece: an encoder takes many times as long. It sets the commas.
struct JSONWriter {
    private(set) var bytes: [UInt8] = []

    init(reserving count: Int = 0) { if count > 0 { bytes.reserveCapacity(count) } }

    mutating func object(_ members: (inout JSONWriter) -> Void) {
        begin()
        bytes.append(UInt8(ascii: "{"))
        members(&self)
        bytes.append(UInt8(ascii: "}"))
    }

    mutating func list<Element>(_ elements: some Sequence<Element>, _ write: (inout JSONWriter, Element) -> Void) {
        begin()
        bytes.append(UInt8(ascii: "["))
        for element in elements { write(&self, element) }
        bytes.append(UInt8(ascii: "]"))
    }

    mutating func list(_ texts: [String]) { list(texts) { $0.value($1) } }

    /// In the order of the keys.
    mutating func map(_ texts: [String: String]) {
        object { writer in
            for (key, text) in texts.sorted(by: { $0.key < $1.key }) {
                writer.name(key)
                writer.value(text)
            }
        }
    }

    /// Writes a member's name; its value must follow.
    mutating func name(_ name: String) {
        value(name)
        bytes.append(UInt8(ascii: ":"))
    }

    /// Writes the name of a member without escapes, which is faster.
    mutating func name(literal name: StaticString) {
        begin()
        bytes.append(UInt8(ascii: "\""))
        bytes.append(contentsOf: UnsafeBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount))
        bytes.append(UInt8(ascii: "\""))
        bytes.append(UInt8(ascii: ":"))
    }

    mutating func member(_ name: StaticString, _ text: String) {
        self.name(literal: name)
        value(text)
    }

    mutating func member(_ name: StaticString, _ number: some BinaryInteger) {
        self.name(literal: name)
        value(number)
    }

    mutating func member(_ name: StaticString, _ flag: Bool) {
        self.name(literal: name)
        raw(flag ? "true" : "false")
    }

    mutating func value(_ number: some BinaryInteger) {
        begin()
        if number < 0 { bytes.append(UInt8(ascii: "-")) }
        digits(UInt64(number.magnitude))
    }

    /// Faster than `String(number)`, which is not specialised.
    private mutating func digits(_ number: UInt64) {
        if number >= 10 { digits(number / 10) }
        bytes.append(UInt8(ascii: "0") + UInt8(number % 10))
    }

    /// JSON as it is.
    mutating func raw(_ json: String) {
        begin()
        bytes.append(contentsOf: json.utf8)
    }

    mutating func value(_ text: String) {
        var text = text
        text.withUTF8 { value(utf8: $0) }
    }

    mutating func value(base64 data: ArraySlice<UInt8>) {
        begin()
        bytes.append(UInt8(ascii: "\""))
        Base64.append(data, to: &bytes)
        bytes.append(UInt8(ascii: "\""))
    }

    mutating func value(utf8: some Sequence<UInt8>) {
        begin()
        bytes.append(UInt8(ascii: "\""))
        for byte in utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"):
                bytes.append(UInt8(ascii: "\\"))
                bytes.append(byte)
            case 0..<0x20:
                bytes.append(contentsOf: "\\u00".utf8)
                bytes.append(Self.hex(byte >> 4))
                bytes.append(Self.hex(byte & 15))
            default: bytes.append(byte)
            }
        }
        bytes.append(UInt8(ascii: "\""))
    }

    /// Sets a comma, unless this is the first of its object or list, or a member's value.
    private mutating func begin() {
        switch bytes.last {
        case nil, UInt8(ascii: "{"), UInt8(ascii: "["), UInt8(ascii: ":"): break
        default: bytes.append(UInt8(ascii: ","))
        }
    }

    private static func hex(_ nibble: UInt8) -> UInt8 { nibble < 10 ? nibble + 0x30 : nibble + 0x57 }
}
