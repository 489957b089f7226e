/// A query of the usual form, read where it lies: one question and at most an OPT record of version 0.
struct PlainQuery {
    /// The name of the question begins here, behind the header.
    static let nameOffset = DNSMessage.headerLength

    /// RD and CD of the header, for the reply to repeat.
    let flags: UInt16
    /// Bytes of the question's name.
    let nameLength: Int
    let type: RecordType
    /// The datagram that the client takes, if it says so by an OPT record.
    let udpPayloadSize: UInt16?
    let dnssecOK: Bool
    /// Of the name in lower case, and the type.
    let hash: UInt32

    var isRecursionDesired: Bool { flags & 0x0100 != 0 }

    /// Where the question ends.
    var questionEnd: Int { PlainQuery.nameOffset + nameLength + 4 }

    /// Nil for any other query, a damaged one too.
    ///
    /// - Parameter name: receives the name in lower case; 255 bytes of room.
    init?(_ bytes: UnsafeRawBufferPointer, lowercasing name: UnsafeMutableRawBufferPointer) {
        // The shortest question is one for the root.
        guard bytes.count >= PlainQuery.nameOffset + 5 else { return nil }
        let header = bytes.bigEndian(at: 2)
        let additionals = bytes.bigEndian(at: 10)
        guard header & 0xF800 == 0, bytes.bigEndian(at: 4) == 1, bytes.bigEndian(at: 6) == 0,
            bytes.bigEndian(at: 8) == 0, additionals <= 1
        else { return nil }
        flags = header & 0x0110

        var offset = PlainQuery.nameOffset
        var hash: UInt32 = 0x811C_9DC5
        while bytes[offset] != 0 {
            let end = offset + 1 + Int(bytes[offset])
            // The final zero, type and class follow at least.
            guard bytes[offset] <= 63, end + 5 <= bytes.count, end - PlainQuery.nameOffset < DomainName.maximumLength
            else { return nil }
            while offset < end {
                let byte = DomainName.folded(bytes[offset])
                name[offset - PlainQuery.nameOffset] = byte
                hash = (hash ^ UInt32(byte)) &* 0x0100_0193
                offset += 1
            }
        }
        name[offset - PlainQuery.nameOffset] = 0
        offset += 1
        nameLength = offset - PlainQuery.nameOffset
        type = RecordType(rawValue: bytes.bigEndian(at: offset))
        let recordClass = RecordClass(rawValue: bytes.bigEndian(at: offset + 2))
        guard recordClass == .internet || recordClass == .any, !type.isTransfer else { return nil }
        self.hash = (hash ^ UInt32(type.rawValue)) &* 0x9E37_79B1
        offset += 4

        if additionals == 0 {
            guard offset == bytes.count else { return nil }
            (udpPayloadSize, dnssecOK) = (nil, false)
        } else {
            guard let options = PlainQuery.options(bytes, at: offset) else { return nil }
            (udpPayloadSize, dnssecOK) = options
        }
    }

    /// Reads an OPT record that ends the message (RFC 6891, 6.1.2).
    private static func options(_ bytes: UnsafeRawBufferPointer, at start: Int) -> (UInt16, Bool)? {
        guard start + 11 <= bytes.count, bytes[start] == 0, bytes.bigEndian(at: start + 1) == RecordType.opt.rawValue,
            bytes[start + 6] == 0, start + 11 + Int(bytes.bigEndian(at: start + 9)) == bytes.count
        else { return nil }
        var offset = start + 11
        while offset < bytes.count {
            guard offset + 4 <= bytes.count else { return nil }
            offset += 4 + Int(bytes.bigEndian(at: offset + 2))
        }
        guard offset == bytes.count else { return nil }
        return (bytes.bigEndian(at: start + 3), bytes[start + 7] & 0x80 != 0)
    }
}

extension UnsafeRawBufferPointer {
    /// Two bytes in network order.
    @inline(__always)
    func bigEndian(at offset: Int) -> UInt16 { UInt16(self[offset]) << 8 | UInt16(self[offset + 1]) }
}

extension UnsafeMutableRawBufferPointer {
    /// Writes two bytes in network order.
    @inline(__always)
    func storeBigEndian(_ value: UInt16, at offset: Int) {
        self[offset] = UInt8(truncatingIfNeeded: value >> 8)
        self[offset + 1] = UInt8(truncatingIfNeeded: value)
    }
}
