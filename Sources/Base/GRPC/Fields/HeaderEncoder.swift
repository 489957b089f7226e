/// Writes header fields (HPACK, RFC 7541) so that no block depends on another: only with the fields that both ends know from the start.
enum HeaderEncoder {
    static func encode(_ fields: [HeaderField]) -> [UInt8] {
        var bytes: [UInt8] = []
        for field in fields {
            if let place = StaticFields.all.firstIndex(of: field) {
                append(place + 1, prefix: 7, flags: 0x80, to: &bytes)
                continue
            }
            let place = StaticFields.all.firstIndex { $0.name == field.name }
            append(place.map { $0 + 1 } ?? 0, prefix: 4, flags: 0, to: &bytes)
            if place == nil { append(field.name, to: &bytes) }
            append(field.value, to: &bytes)
        }
        return bytes
    }

    private static func append(_ text: String, to bytes: inout [UInt8]) {
        append(text.utf8.count, prefix: 7, flags: 0, to: &bytes)
        bytes.append(contentsOf: text.utf8)
    }

    private static func append(_ value: Int, prefix: Int, flags: UInt8, to bytes: inout [UInt8]) {
        let mask = 1 << prefix - 1
        guard value >= mask else { return bytes.append(flags | UInt8(value)) }
        bytes.append(flags | UInt8(mask))
        var rest = value - mask
        while rest > 0x7F {
            bytes.append(UInt8(rest & 0x7F) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }
}
