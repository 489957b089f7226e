/// Reads the header fields of a connection (HPACK, RFC 7541). Each block depends on those before it.
struct HeaderDecoder {
    /// Sizes of all fields of one block, as tables count them.
    static let listLimit = 64 << 10
    /// Bytes of a table, which we let the other end use (SETTINGS_HEADER_TABLE_SIZE's initial value).
    private static let tableLimit = 4096

    /// Fields that the other end has added, the newest first.
    private var table: [HeaderField] = []
    private var tableSize = 0
    private var limit = HeaderDecoder.tableLimit

    mutating func decode(_ block: [UInt8]) throws(HTTP2Error) -> [HeaderField] {
        var (rest, fields, size) = (block[...], [HeaderField](), 0)
        while let first = rest.first {
            if first & 0xE0 == 0x20 {
                let wanted = try Self.integer(&rest, prefix: 5)
                guard wanted <= Self.tableLimit, fields.isEmpty else { throw Self.malformed }
                limit = wanted
                shrink()
                continue
            }
            let field = try next(&rest, first)
            size += field.size
            guard size <= Self.listLimit else {
                throw HTTP2Error(.tooMuch, "header fields of more than \(Self.listLimit) bytes")
            }
            fields.append(field)
        }
        return fields
    }

    private static let malformed = HTTP2Error(.compression, "malformed header fields")

    private mutating func next(_ rest: inout ArraySlice<UInt8>, _ first: UInt8) throws(HTTP2Error) -> HeaderField {
        if first & 0x80 != 0 { return try field(try Self.integer(&rest, prefix: 7)) }
        let isAdded = first & 0x40 != 0
        let index = try Self.integer(&rest, prefix: isAdded ? 6 : 4)
        let name = index == 0 ? try Self.text(&rest) : try field(index).name
        let field = HeaderField(name, try Self.text(&rest))
        if isAdded {
            table.insert(field, at: 0)
            tableSize += field.size
            shrink()
        }
        return field
    }

    private func field(_ index: Int) throws(HTTP2Error) -> HeaderField {
        let place = index - 1 - StaticFields.all.count
        if StaticFields.all.indices.contains(index - 1) { return StaticFields.all[index - 1] }
        guard table.indices.contains(place) else { throw Self.malformed }
        return table[place]
    }

    private mutating func shrink() {
        while tableSize > limit, let last = table.popLast() { tableSize -= last.size }
    }

    /// A number whose first bits are the last ones of the next byte.
    static func integer(_ rest: inout ArraySlice<UInt8>, prefix: Int) throws(HTTP2Error) -> Int {
        let mask = UInt8(1 << prefix - 1)
        guard let first = rest.popFirst() else { throw malformed }
        var result = Int(first & mask)
        guard first & mask == mask else { return result }
        for shift in stride(from: 0, through: 21, by: 7) {
            guard let byte = rest.popFirst() else { throw malformed }
            result += Int(byte & 0x7F) << shift
            if byte & 0x80 == 0 { return result }
        }
        throw malformed
    }

    private static func text(_ rest: inout ArraySlice<UInt8>) throws(HTTP2Error) -> String {
        let isCoded = (rest.first ?? 0) & 0x80 != 0
        let count = try integer(&rest, prefix: 7)
        guard count <= rest.count else { throw malformed }
        defer { rest = rest.dropFirst(count) }
        guard isCoded else { return String(decoding: rest.prefix(count), as: UTF8.self) }
        guard let text = HuffmanCode.standard.decode(rest.prefix(count)) else { throw malformed }
        return String(decoding: text, as: UTF8.self)
    }
}
