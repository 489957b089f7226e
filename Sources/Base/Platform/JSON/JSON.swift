internal import FoundationEssentials

/// Reads and writes all JSON. The text is that of Foundation's coders, and takes a fraction of their time.
///
/// `Data` is encoded as a base64 string. Other types of Foundation use their own `Codable` conformance.
public enum JSON {
    /// The deepest nesting that is read.
    public static let depthLimit = 128

    /// UTF-8 with sorted members and without spaces, so that equal values have equal bytes. Slashes are not escaped.
    public static func encode(_ value: some Encodable) throws -> [UInt8] {
        let output = JSONOutput()
        _ = try output.append(value)
        return output.text.bytes
    }

    /// Encodes a value with one field or element on each line, for people to read.
    public static func encodeIndented(_ value: some Encodable) throws -> [UInt8] {
        indented(try encode(value), by: 2, colon: " : ")
    }

    /// Reformats JSON with one field or element on each line. The white space that it had is dropped.
    ///
    /// - Parameters:
    ///   - width: spaces for each level.
    ///   - colon: the text between a field's name and its value.
    public static func indented(_ json: [UInt8], by width: Int, colon: String) -> [UInt8] {
        var text: [UInt8] = []
        var (depth, isInString, isEscaped, isAfterOpening) = (0, false, false, false)
        func breakLine() { text += [UInt8(ascii: "\n")] + repeatElement(UInt8(ascii: " "), count: width * depth) }
        for byte in json where isInString || byte > UInt8(ascii: " ") {
            guard !isInString else {
                text.append(byte)
                isInString = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
                continue
            }
            let isClosing = byte == UInt8(ascii: "]") || byte == UInt8(ascii: "}")
            if isClosing { depth = max(0, depth - 1) }
            if isAfterOpening != isClosing { breakLine() }
            if byte == UInt8(ascii: ":") { text += colon.utf8 } else { text.append(byte) }
            if byte == UInt8(ascii: ",") { breakLine() }
            isAfterOpening = byte == UInt8(ascii: "[") || byte == UInt8(ascii: "{")
            if isAfterOpening { depth += 1 }
            isInString = byte == UInt8(ascii: "\"")
        }
        return text
    }

    /// The text as a JSON string, for documents that are written by hand.
    public static func quoted(_ text: String) -> String {
        var quoted = JSONText()
        text.write(to: &quoted)
        return String(decoding: quoted.bytes, as: UTF8.self)
    }

    /// Reads a value that `bytes` hold from the first to the last. A byte-order mark is skipped, and so is a comma after the last
    /// member or element.
    ///
    /// - Throws: `DecodingError` with the path of what is wrong.
    public static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
        let source = try JSONSource(bytes)
        return try JSONValueDecoder(source: source, index: 0).decode(type)
    }

    /// Reads a document of another program as Go's `encoding/json` does, which such programs are tested with.
    ///
    /// The names of members match in any letter case, and the last of several counts. The keys of dictionaries stay as they are. `null`
    /// stands for an empty list, object or string.
    ///
    /// - Throws: `DecodingError` with the path of what is wrong.
    public static func decodeLeniently<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) throws -> Value {
        try JSONValueDecoder(source: try JSONSource(bytes, isLenient: true), index: 0).decode(type)
    }
}
