public import Platform

/// Bytes that are no record of a task, or no message with such records.
public struct MalformedRecord: MalformedBytesError, CustomStringConvertible {
    public let description: String

    /// See `MalformedBytesError`.
    public static func malformed(_ message: String) -> MalformedRecord {
        MalformedRecord(description: "malformed record: \(message)")
    }
}

typealias RecordReader = BinaryReader<MalformedRecord>

/// The values that records consist of.
extension ByteWriter {
    mutating func time(_ time: Timestamp) {
        integer(time.seconds)
        integer(time.nanoseconds)
    }

    mutating func optional<Value>(_ value: Value?, _ write: (inout ByteWriter, Value) throws -> Void) rethrows {
        integer(UInt8(value == nil ? 0 : 1))
        if let value { try write(&self, value) }
    }

    mutating func list<Value>(_ values: [Value], _ write: (inout ByteWriter, Value) throws -> Void) rethrows {
        integer(UInt32(values.count))
        for value in values { try write(&self, value) }
    }
}

extension RecordReader {
    /// A time outside of the years 1 to 9999 becomes the nearest one within, because JSON could not show it.
    mutating func time() throws -> Timestamp {
        let time = try Timestamp(seconds: integer(), nanoseconds: integer())
        return min(max(time, .zero), Timestamp(seconds: 253_402_300_799))
    }

    mutating func state() throws -> TaskState {
        guard let state = TaskState(rawValue: try string()) else { throw MalformedRecord.malformed("an unknown state") }
        return state
    }

    mutating func optional<Value>(_ read: (inout Self) throws -> Value) throws -> Value? {
        try integer(UInt8.self) == 0 ? nil : read(&self)
    }

    /// Reserves no memory for the count, which may be damaged.
    mutating func list<Value>(_ read: (inout Self) throws -> Value) throws -> [Value] {
        var values: [Value] = []
        for _ in 0..<(try integer(UInt32.self)) { values.append(try read(&self)) }
        return values
    }
}
