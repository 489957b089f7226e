/// Puts together a Protocol Buffers message. Zeros, false and what is empty are left out, as proto3 has it.
public struct ProtobufWriter: Sendable {
    public private(set) var bytes: [UInt8] = []

    public init() {}

    /// The message that `write` writes.
    public static func message(_ write: (inout ProtobufWriter) -> Void) -> [UInt8] {
        var writer = ProtobufWriter()
        write(&writer)
        return writer.bytes
    }

    private mutating func variable(_ value: UInt64) {
        var rest = value
        while rest > 0x7F {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }

    private mutating func put(_ field: Int, _ content: some Collection<UInt8>) {
        variable(UInt64(field) << 3 | 2)
        variable(UInt64(content.count))
        bytes.append(contentsOf: content)
    }

    /// Any integer, and an enumeration.
    public mutating func integer(_ field: Int, _ value: some BinaryInteger) {
        guard value != 0 else { return }
        variable(UInt64(field) << 3)
        variable(UInt64(truncatingIfNeeded: value))
    }

    /// A `bool`.
    public mutating func flag(_ field: Int, _ value: Bool) { integer(field, value ? 1 : 0) }

    /// A `string`.
    public mutating func text(_ field: Int, _ value: String) { if !value.isEmpty { put(field, value.utf8) } }

    /// A `bytes`.
    public mutating func data(_ field: Int, _ value: [UInt8]) { if !value.isEmpty { put(field, value) } }

    /// A repeated `string`, with those that are empty.
    public mutating func texts(_ field: Int, _ values: [String]) { for value in values { put(field, value.utf8) } }

    /// A message within the message, also one without fields.
    public mutating func message(_ field: Int, _ write: (inout ProtobufWriter) -> Void) {
        put(field, Self.message(write))
    }

    /// A message that is written already.
    public mutating func message(_ field: Int, _ written: [UInt8]) { put(field, written) }

    /// A `map<string, string>`.
    public mutating func map(_ field: Int, _ values: [String: String]) {
        for (key, value) in values.sorted(by: { $0.key < $1.key }) {
            message(field) { entry in
                entry.text(1, key)
                entry.text(2, value)
            }
        }
    }
}
