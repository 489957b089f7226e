internal import Model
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
        try decode(type, from: bytes, userInfo: [:])
    }

    /// The same, with the specification that stands in the place of the coded one.
    static func decode<Object: Decodable>(
        _ type: Object.Type, from bytes: [UInt8], knowing spec: Shared<TaskSpec>
    ) throws -> Object {
        try decode(type, from: bytes, userInfo: Shared<TaskSpec>.known.map { [$0: spec] } ?? [:])
    }

    private static func decode<Object: Decodable>(
        _ type: Object.Type, from bytes: [UInt8], userInfo: [CodingUserInfoKey: any Sendable]
    ) throws -> Object {
        do { return try JSON.decode(type, from: bytes, userInfo: userInfo) } catch {
            throw StoreError(.malformed, "cannot decode a \(Object.self)", cause: error)
        }
    }
}
