/// An error that says of bytes that they are not what they should be.
public protocol MalformedBytesError: Error {
    static func malformed(_ message: String) -> Self
}

/// Takes apart what `ByteWriter` wrote; every read is checked against what is left. It throws the error of the module whose
/// format it is.
public struct BinaryReader<Failure: MalformedBytesError> {
    @usableFromInline let bytes: ArraySlice<UInt8>
    /// The next one's index in the slice.
    @usableFromInline var position: Int

    @inlinable
    public init(_ bytes: ArraySlice<UInt8>) {
        self.bytes = bytes
        position = bytes.startIndex
    }

    @inlinable
    public init(_ bytes: [UInt8]) { self.init(bytes[...]) }

    @inlinable
    public var remaining: Int { bytes.endIndex - position }

    @inlinable
    public var isAtEnd: Bool { position == bytes.endIndex }

    /// The bytes that were not read yet.
    @inlinable
    public var rest: ArraySlice<UInt8> { bytes[position...] }

    /// The next integer, little endian.
    @inlinable
    public mutating func integer<Value: FixedWidthInteger>(_ type: Value.Type = Value.self) throws(Failure) -> Value {
        let start = try pass(MemoryLayout<Value>.size)
        let offset = start - bytes.startIndex
        return Value(littleEndian: bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: Value.self) })
    }

    /// A byte string; throws for one that is longer than `limit`.
    @inlinable
    public mutating func data(limit: Int = .max) throws(Failure) -> [UInt8] {
        let count = try integer(UInt32.self)
        guard count <= limit else { throw .malformed("\(count) bytes where at most \(limit) are allowed") }
        return try raw(Int(count))
    }

    /// A byte string that shares the reader's memory.
    @inlinable
    public mutating func slice() throws(Failure) -> ArraySlice<UInt8> {
        let start = try pass(Int(try integer(UInt32.self)))
        return bytes[start..<position]
    }

    /// The next text with its length before it; throws where it is not UTF-8.
    @inlinable
    public mutating func string() throws(Failure) -> String {
        let start = try pass(Int(try integer(UInt32.self)))
        guard let text = bytes[start..<position].withUnsafeBufferPointer(Self.text) else {
            throw .malformed("not UTF-8 before byte \(position)")
        }
        return text
    }

    /// Nil if the bytes are not UTF-8. `String(validating:)` takes several times as long as decoding, and ASCII does not need it.
    @inlinable
    static func text(_ bytes: UnsafeBufferPointer<UInt8>) -> String? {
        bytes.reduce(0, |) < 0x80 ? String(decoding: bytes, as: UTF8.self) : String(validating: bytes, as: UTF8.self)
    }

    /// So many bytes as they are.
    @inlinable
    public mutating func raw(_ count: Int) throws(Failure) -> [UInt8] {
        let start = try pass(count)
        return Array(bytes[start..<position])
    }

    /// Passes over a byte string or a string.
    @inlinable
    public mutating func skip() throws(Failure) { _ = try pass(Int(try integer(UInt32.self))) }

    /// Throws unless all bytes were read.
    @inlinable
    public func expectEnd() throws(Failure) {
        guard isAtEnd else { throw .malformed("\(remaining) bytes too many") }
    }

    /// Returns where the passed ones begin.
    @inlinable
    mutating func pass(_ count: Int) throws(Failure) -> Int {
        guard count >= 0, count <= remaining else {
            throw .malformed("cut short at byte \(position): \(count) bytes wanted, \(remaining) left")
        }
        defer { position += count }
        return position
    }
}
