/// The owner and the mode of a member of an archive in GNU tar's format. The options of `tar` can only set them for all
/// members alike.
struct TarHeader {
    private enum Field {
        static let mode = 100..<108
        static let user = 108..<116
        static let group = 116..<124
        static let size = 124..<136
        static let checksum = 148..<156
        static let type = 156
    }

    private static let blockBytes = 512

    var mode: Int
    var user: Int
    var group: Int
    private let type: UInt8

    var isDirectory: Bool { type == UInt8(ascii: "5") }
    /// Whether it is a symbolic link.
    var isLink: Bool { type == UInt8(ascii: "2") }

    /// Changes the header of each member in place.
    static func changeAll(in archive: inout [UInt8], _ change: (inout TarHeader) -> Void) {
        var start = 0
        // A block of zeros ends the archive.
        while start + blockBytes <= archive.count, archive[start] != 0 {
            var block = Array(archive[start..<start + blockBytes])
            // These two types hold a long name for the next member.
            if !"LK".utf8.contains(block[Field.type]) {
                var header = TarHeader(
                    mode: number(block[Field.mode]), user: number(block[Field.user]), group: number(block[Field.group]),
                    type: block[Field.type])
                change(&header)
                header.write(to: &block)
                archive.replaceSubrange(start..<start + blockBytes, with: block)
            }
            let size = min(max(number(block[Field.size]), 0), archive.count)
            start += blockBytes * (1 + (size + blockBytes - 1) / blockBytes)
        }
    }

    private func write(to block: inout [UInt8]) {
        for (field, value) in [(Field.mode, mode), (Field.user, user), (Field.group, group)] {
            block.replaceSubrange(field, with: Self.field(value))
        }
        block.replaceSubrange(Field.checksum, with: repeatElement(UInt8(ascii: " "), count: Field.checksum.count))
        block.replaceSubrange(Field.checksum, with: Self.field(block.reduce(0) { $0 + Int($1) }))
    }

    /// A field has octal digits, or a big-endian number after a byte with the high bit.
    private static func number(_ field: ArraySlice<UInt8>) -> Int {
        guard let first = field.first, first < 0x80 else { return field.dropFirst().reduce(0) { $0 << 8 | Int($1) } }
        return field.filter { (0x30...0x37).contains($0) }.reduce(0) { $0 << 3 | Int($1 - 0x30) }
    }

    /// Eight bytes.
    private static func field(_ value: Int) -> [UInt8] {
        let digits = Array(String(value, radix: 8).utf8)
        guard digits.count > 7 else { return Array(repeating: 0x30, count: 7 - digits.count) + digits + [0] }
        return [0x80] + (0..<7).reversed().map { UInt8(truncatingIfNeeded: value >> ($0 * 8)) }
    }
}
