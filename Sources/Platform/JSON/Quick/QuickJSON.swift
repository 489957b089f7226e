internal import FoundationEssentials

/// JSON as Foundation's coders read and write it, in a fraction of their time: for what managers and nodes say and keep in masses.
///
/// Of Foundation's own types, `Data` is coded as text in base64. Others are coded as they code themselves.
public enum QuickJSON {
    /// The deepest nesting that is read.
    public static let depthLimit = 128

    /// UTF-8 with sorted members, without spaces; slashes are not escaped.
    public static func encode(_ value: some Encodable) throws -> [UInt8] {
        let output = JSONOutput()
        _ = try output.append(value)
        return output.bytes
    }

    /// Reads a value that `bytes` hold from the first to the last.
    ///
    /// - Throws: `DecodingError` with the path of what is wrong.
    public static func decode<Value: Decodable>(
        _ type: Value.Type, from bytes: [UInt8], userInfo: [CodingUserInfoKey: any Sendable] = [:]
    ) throws -> Value {
        let source = try JSONSource(bytes, userInfo: userInfo)
        return try JSONValue(source: source, index: 0).decode(type)
    }

    /// Reads a document of another program as Go's `encoding/json` does, which such programs are tested with.
    ///
    /// The names of members match in any letter case, and the last of several counts. The keys of dictionaries stay as they are. `null`
    /// stands for an empty list, object or string.
    ///
    /// - Throws: `DecodingError` with the path of what is wrong.
    public static func decodeLeniently<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
        try JSONValue(source: try JSONSource(bytes, userInfo: [:], isLenient: true), index: 0).decode(type)
    }
}
