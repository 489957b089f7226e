import DockerAPI
import Platform

/// systemd's journal, native protocol: fields by name; a value with a line feed in it comes with its length.
///
/// Source: systemd, "Native Journal Protocol".
enum JournalFormat {
    static let socket = "/run/systemd/journal/socket"

    static func encode(_ line: ContainerLogLine, from source: LogSource) -> [UInt8] {
        var bytes: [UInt8] = []
        append("MESSAGE", line.bytes, to: &bytes)
        let fields = [
            ("PRIORITY", line.stream == .stderr ? "3" : "6"), ("CONTAINER_ID", source.shortID),
            ("CONTAINER_ID_FULL", source.id), ("CONTAINER_NAME", source.name), ("CONTAINER_TAG", source.tag),
            ("IMAGE_NAME", source.image), ("SYSLOG_IDENTIFIER", source.tag),
            ("SYSLOG_TIMESTAMP", line.timestamp.fixedWidth),
        ]
        for (name, value) in fields { append(name, Array(value.utf8), to: &bytes) }
        if line.isPartial { append("CONTAINER_PARTIAL_MESSAGE", Array("true".utf8), to: &bytes) }
        for (name, value) in source.extra.sorted(by: { $0.key < $1.key }) {
            if let name = fieldName(name) { append(name, Array(value.utf8), to: &bytes) }
        }
        return bytes
    }

    /// Upper case letters, digits and underscores, beginning with a letter; nil if nothing is left.
    static func fieldName(_ text: String) -> String? {
        let bytes = text.utf8.prefix(64).map { byte -> UInt8 in
            switch byte {
            case 48...57, 65...90: byte
            case 97...122: byte - 32
            default: UInt8(ascii: "_")
            }
        }
        let name = bytes.drop { !$0.isUppercaseLetter }
        return name.isEmpty ? nil : String(decoding: name, as: UTF8.self)
    }

    private static func append(_ name: String, _ value: [UInt8], to bytes: inout [UInt8]) {
        bytes += Array(name.utf8)
        if value.contains(UInt8(ascii: "\n")) {
            bytes.append(UInt8(ascii: "\n"))
            var length = UInt64(value.count)
            for _ in 0..<8 {
                bytes.append(UInt8(length & 255))
                length >>= 8
            }
        } else {
            bytes.append(UInt8(ascii: "="))
        }
        bytes += value + [UInt8(ascii: "\n")]
    }
}
