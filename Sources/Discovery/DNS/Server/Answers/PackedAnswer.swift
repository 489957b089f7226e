import Platform

/// The records of an answer as bytes that fit behind its question at any place and in any order.
///
/// Names in a record are whole or point into the question. So one answer serves all who ask, whatever their spelling, size and
/// options. In memory, all numbers in the machine's order:
///
/// | bytes | |
/// |---|---|
/// | 1 | response code |
/// | 1 | how many parts keep their place |
/// | 2 | length of the authority record |
/// | 4 | number of parts |
/// | | the authority record |
/// | 4 for each part | where it begins |
/// | for each part | the lengths of both records, 2 bytes each; the answer's record; the target's address without its owner |
struct PackedAnswer {
    private static let headerLength = 8

    let bytes: UnsafeRawBufferPointer

    var responseCode: UInt8 { bytes[0] }
    var fixedParts: Int { Int(bytes[1]) }
    var partCount: Int { Int(bytes.loadUnaligned(fromByteOffset: 4, as: UInt32.self)) }
    var authority: UnsafeRawBufferPointer { slice(Self.headerLength, authorityLength) }

    private var authorityLength: Int { Int(bytes.loadUnaligned(fromByteOffset: 2, as: UInt16.self)) }

    func part(_ index: Int) -> (record: UnsafeRawBufferPointer, targetAddress: UnsafeRawBufferPointer) {
        let place = Self.headerLength + authorityLength + 4 * index
        let start = Int(bytes.loadUnaligned(fromByteOffset: place, as: UInt32.self))
        let recordLength = Int(bytes.loadUnaligned(fromByteOffset: start, as: UInt16.self))
        let addressLength = Int(bytes.loadUnaligned(fromByteOffset: start + 2, as: UInt16.self))
        return (slice(start + 4, recordLength), slice(start + 4 + recordLength, addressLength))
    }

    private func slice(_ start: Int, _ count: Int) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: bytes[start..<(start + count)])
    }

    /// Packs the answer to the question, which is in lower case.
    static func pack(_ answer: ZoneAnswer, to question: DNSQuestion) -> [UInt8] {
        // What the records stand behind.
        var writer = DNSWriter(limit: DNSMessage.maximumLength)
        writer.append(contentsOf: repeatElement(0, count: DNSMessage.headerLength))
        writer.append(question)

        let authority = answer.authority.map { writer.encoding($0) } ?? []
        var packed: [UInt8] = [
            UInt8(truncatingIfNeeded: answer.responseCode.rawValue), UInt8(clamping: answer.aliases + answer.nearest),
        ]
        packed.append(native: UInt16(truncatingIfNeeded: authority.count))
        packed.append(native: UInt32(truncatingIfNeeded: answer.items.count))
        packed += authority
        let places = packed.count
        packed.append(contentsOf: repeatElement(0, count: 4 * answer.items.count))
        for (index, item) in answer.items.enumerated() {
            let start = UInt32(truncatingIfNeeded: packed.count)
            withUnsafeBytes(of: start) {
                packed.replaceSubrange((places + 4 * index)..<(places + 4 * index + 4), with: $0)
            }
            let record = writer.encoding(item.record)
            // The root as its owner is one byte, which the reply replaces by a pointer to the target.
            let address = item.targetAddress.map {
                writer.encoding(ResourceRecord(.root, timeToLive: item.record.timeToLive, $0)).dropFirst()
            }
            packed.append(native: UInt16(truncatingIfNeeded: record.count))
            packed.append(native: UInt16(truncatingIfNeeded: address?.count ?? 0))
            packed += record
            packed += address ?? []
        }
        return packed
    }
}

extension PackedAnswer {
    /// Packs addresses of the question's name, all of one kind: the same bytes as `pack` gives for them.
    static func pack(_ addresses: [HostAddress], _ type: RecordType, timeToLive: UInt32) -> [UInt8] {
        let recordLength = 12 + (type == .a ? 4 : 16)
        let start = headerLength + 4 * addresses.count
        var packed: [UInt8] = []
        packed.reserveCapacity(start + addresses.count * (4 + recordLength))
        // No error, no part in its place, no authority.
        packed.append(native: UInt32(0))
        packed.append(native: UInt32(truncatingIfNeeded: addresses.count))
        for index in addresses.indices {
            packed.append(native: UInt32(truncatingIfNeeded: start + index * (4 + recordLength)))
        }
        for address in addresses {
            packed.append(native: UInt16(truncatingIfNeeded: recordLength))
            packed.append(native: UInt16(0))
            // A pointer to the question's name.
            packed.append(native: (0xC000 | UInt16(PlainQuery.nameOffset)).bigEndian)
            packed.append(native: type.rawValue.bigEndian)
            packed.append(native: RecordClass.internet.rawValue.bigEndian)
            packed.append(native: timeToLive.bigEndian)
            packed.append(native: UInt16(truncatingIfNeeded: recordLength - 12).bigEndian)
            switch address {
            case .ipv4(let address): packed.append(native: address.value.bigEndian)
            case .ipv6(let address): packed += address.bytes
            }
        }
        return packed
    }
}

extension [UInt8] {
    fileprivate mutating func append(native value: some FixedWidthInteger) {
        Swift.withUnsafeBytes(of: value) { append(contentsOf: $0) }
    }
}
