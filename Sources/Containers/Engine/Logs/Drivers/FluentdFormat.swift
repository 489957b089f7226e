import DockerAPI
import Platform

/// Fluentd's forward protocol, message mode: `[tag, time, record]` in MessagePack.
struct FluentdFormat: Sendable, Equatable {
    /// Sends the time with its nanoseconds (EventTime).
    var hasNanoseconds: Bool

    func encode(_ line: ContainerLogLine, from source: LogSource) -> [UInt8] {
        var record: [(String, [UInt8])] = [
            ("container_id", Array(source.id.utf8)), ("container_name", Array("/\(source.name)".utf8)),
            ("source", Array(line.stream.rawValue.utf8)), ("log", line.bytes),
        ]
        for (name, value) in source.extra.sorted(by: { $0.key < $1.key }) { record.append((name, Array(value.utf8))) }
        if line.isPartial { record.append(("partial_message", Array("true".utf8))) }
        var bytes: [UInt8] = [0x93]
        Self.append(Array(source.tag.utf8), to: &bytes)
        let seconds = Self.bigEndian(UInt32(truncatingIfNeeded: line.timestamp.seconds))
        if hasNanoseconds {
            // An extension of type 0 with eight bytes.
            bytes += [0xd7, 0x00] + seconds + Self.bigEndian(UInt32(bitPattern: line.timestamp.nanoseconds))
        } else {
            bytes += [0xce] + seconds
        }
        // A map with a length of 16 bits.
        bytes += [0xde, UInt8(record.count >> 8 & 255), UInt8(record.count & 255)]
        for (name, value) in record {
            Self.append(Array(name.utf8), to: &bytes)
            Self.append(value, to: &bytes)
        }
        return bytes
    }

    /// A string: of up to 31 bytes, or with a length of 32 bits.
    private static func append(_ text: [UInt8], to bytes: inout [UInt8]) {
        if text.count < 32 {
            bytes.append(0xa0 | UInt8(text.count))
        } else {
            bytes += [0xdb] + bigEndian(UInt32(text.count))
        }
        bytes += text
    }

    private static func bigEndian(_ number: UInt32) -> [UInt8] {
        [UInt8(number >> 24 & 255), UInt8(number >> 16 & 255), UInt8(number >> 8 & 255), UInt8(number & 255)]
    }
}
