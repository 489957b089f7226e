import DockerAPI
import Platform

/// Graylog's Extended Log Format 1.1: a JSON object for each line, cut into chunks where a datagram does not hold it.
enum GELFFormat {
    /// Bytes of a datagram that every network carries in pieces (GELF, "Chunked GELF").
    static let datagram = 8_192
    static let chunksAtMost = 128

    static func encode(_ line: ContainerLogLine, from source: LogSource) -> [UInt8] {
        var fields: [(String, String)] = [
            ("version", string("1.1")), ("host", string(source.host)),
            ("short_message", string(String(decoding: line.bytes, as: UTF8.self))),
            ("timestamp", "\(line.timestamp.seconds).\(digits(line.timestamp.nanoseconds / 1_000_000, 3))"),
            ("level", line.stream == .stderr ? "3" : "6"), ("_container_id", string(source.id)),
            ("_container_name", string(source.name)), ("_image_id", string(source.imageID)),
            ("_image_name", string(source.image)), ("_command", string(source.command)),
            ("_tag", string(source.tag)), ("_created", string("\(source.createdAt)")),
        ]
        for (name, value) in source.extra.sorted(by: { $0.key < $1.key }) { fields.append(("_\(name)", string(value))) }
        return Array(("{" + fields.map { "\(string($0.0)):\($0.1)" }.joined(separator: ",") + "}").utf8)
    }

    /// The message as datagrams: one, or chunks with two magic bytes, the message's ID, their place and their number.
    ///
    /// - Parameter id: eight bytes that no other message of these minutes has.
    static func datagrams(_ message: [UInt8], id: [UInt8]) -> [[UInt8]] {
        guard message.count > datagram else { return [message] }
        let size = datagram - 12
        let count = (message.count + size - 1) / size
        // Receivers drop what has more chunks.
        guard count <= chunksAtMost else { return [] }
        return (0..<count).map { place in
            let header: [UInt8] = [0x1e, 0x0f] + id.prefix(8) + [UInt8(place), UInt8(count)]
            return header + message.dropFirst(place * size).prefix(size)
        }
    }

    private static func digits(_ number: Int32, _ width: Int) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, width - text.utf8.count)) + text
    }

    private static func string(_ text: String) -> String { JSON.quoted(text) }
}
