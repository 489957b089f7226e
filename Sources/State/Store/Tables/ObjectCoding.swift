internal import Platform

/// How objects are written: JSON with sorted keys, so that the same object is the same bytes everywhere.
public enum ObjectCoding {
    public static func encode(_ object: some Encodable) throws -> [UInt8] {
        do { return try JSON.encode(object) } catch {
            throw StoreError(.malformed, "cannot encode a \(type(of: object))", cause: error)
        }
    }

    /// Throws `StoreError` `.malformed` on bytes that are no such object.
    public static func decode<Object: Decodable>(_ type: Object.Type, from bytes: [UInt8]) throws -> Object {
        try decoding { try JSON.decode(type, from: bytes) }
    }

    /// Turns the error of a decoder into `StoreError` `.malformed`.
    static func decoding<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch { throw StoreError(.malformed, "cannot decode a \(Value.self)", cause: error) }
    }
}
