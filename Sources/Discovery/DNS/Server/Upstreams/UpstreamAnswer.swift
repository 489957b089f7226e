/// An upstream server's answer, fit to be given to others who ask the same.
struct UpstreamAnswer {
    /// For how long an answer is kept at most, whatever it says: seconds.
    private static let longest: UInt32 = 86_400
    /// The same of one that says that there is nothing (RFC 2308, 5).
    private static let longestNegative: UInt32 = 300

    let bytes: [UInt8]
    /// For how many seconds it may be kept; zero: not at all.
    let lifetime: UInt32
    /// Where its records say for how long they may be kept.
    private let timePlaces: [Int]

    init(_ bytes: [UInt8]) throws(DNSFormatError) {
        var reader = DNSReader(bytes)
        _ = try reader.uint16()
        let flags = try reader.uint16()
        let counts = [try reader.uint16(), try reader.uint16(), try reader.uint16(), try reader.uint16()]
        for _ in 0..<counts[0] { _ = try reader.question() }
        var places: [Int] = []
        var positive: UInt32?
        var negative: UInt32?
        for section in 1...3 {
            for _ in 0..<counts[section] {
                _ = try reader.name()
                let type = RecordType(rawValue: try reader.uint16())
                _ = try reader.uint16()
                let place = reader.offset
                let time = try reader.uint32()
                let data = try reader.bytes(Int(try reader.uint16()))
                if type == .opt { continue }
                places.append(place)
                if section == 1 { positive = min(positive ?? .max, time) }
                if section == 2, type == .soa, data.count >= 4 {
                    negative = min(time, data.suffix(4).reduce(0) { $0 << 8 | UInt32($1) })
                }
            }
        }
        self.bytes = bytes
        timePlaces = places
        let code = ResponseCode(rawValue: flags & 0xF)
        let isWhole = flags & 0x0200 == 0
        switch (code, positive, negative) {
        case (.noError, let positive?, nil) where isWhole: lifetime = min(positive, Self.longest)
        case (.noError, _, let negative?) where isWhole, (.noSuchName, _, let negative?) where isWhole:
            lifetime = min(positive ?? .max, negative, Self.longestNegative)
        default: lifetime = 0
        }
    }

    /// The answer under the query's id and with its spelling of the name, in at most `limit` bytes.
    ///
    /// - Parameter age: seconds since it came.
    func reply(to query: DNSMessage, age: UInt32 = 0, limit: Int) -> [UInt8] {
        guard bytes.count <= limit else {
            var cut = DNSMessage(answering: query)
            cut.isTruncated = true
            cut.edns = query.edns.map { EDNS(udpPayloadSize: QueryResponder.udpLimit, dnssecOK: $0.dnssecOK) }
            return cut.encoded()
        }
        var reply = bytes
        reply[0] = UInt8(truncatingIfNeeded: query.id >> 8)
        reply[1] = UInt8(truncatingIfNeeded: query.id)
        if let name = query.questions.first?.name.wire, reply.count >= DNSMessage.headerLength + name.count {
            let place = DNSMessage.headerLength..<(DNSMessage.headerLength + name.count)
            if zip(reply[place], name).allSatisfy({ DomainName.folded($0) == DomainName.folded($1) }) {
                reply.replaceSubrange(place, with: name)
            }
        }
        guard age > 0 else { return reply }
        // What is kept has no authority.
        reply[2] &= ~0x04
        for place in timePlaces {
            let time = reply[place..<(place + 4)].reduce(0) { $0 << 8 | UInt32($1) }
            let left = time - min(time, age)
            for index in 0..<4 { reply[place + index] = UInt8(truncatingIfNeeded: left >> (24 - 8 * UInt32(index))) }
        }
        return reply
    }
}
