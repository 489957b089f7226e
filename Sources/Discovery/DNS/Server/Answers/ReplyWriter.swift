/// Puts packed answers behind the questions that they belong to, in another order each time.
struct ReplyWriter {
    /// Said to clients as the largest query we take.
    let udpPayloadSize: UInt16
    private var random: FastRandom
    private var order: [UInt32] = []

    init(udpPayloadSize: UInt16, random: FastRandom) {
        self.udpPayloadSize = udpPayloadSize
        self.random = random
    }

    /// Writes the reply to the query in `bytes`, at most `limit` bytes of it, 512 at least. Records that do not fit are left out
    /// and, unless they are additional, TC is set.
    ///
    /// - Parameter mayForward: names of others are answered to this client, too (RA of the header).
    /// - Returns: how many bytes the reply has.
    mutating func write(
        _ answer: PackedAnswer, to query: PlainQuery, in bytes: UnsafeRawBufferPointer,
        into output: UnsafeMutableRawBufferPointer, limit: Int, mayForward: Bool
    ) -> Int {
        let room = query.udpPayloadSize == nil ? limit : limit - 11
        var end = query.questionEnd
        output.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[..<end]))

        let total = answer.partCount
        prepareOrder(total)
        var answers = 0
        while answers < total {
            let record = answer.part(choose(answers, of: total, fixed: answer.fixedParts)).record
            guard end + record.count <= room else { break }
            output.append(record, at: &end)
            answers += 1
        }
        let isTruncated = answers < total
        var (authorities, additionals) = (0, 0)
        if !isTruncated {
            if !answer.authority.isEmpty, end + answer.authority.count <= room {
                output.append(answer.authority, at: &end)
                authorities = 1
            }
            additionals = writeTargets(of: answer, answers, from: query.questionEnd, into: output, at: &end, room: room)
        }
        if query.udpPayloadSize != nil {
            writeOptions(dnssecOK: query.dnssecOK, into: output, at: &end)
            additionals += 1
        }

        // QR, and what is repeated of the query.
        var flags = 0x8000 | query.flags | UInt16(answer.responseCode)
        if answer.responseCode != ResponseCode.refused.rawValue { flags |= 0x0400 }
        if isTruncated { flags |= 0x0200 }
        if mayForward { flags |= 0x0080 }
        output.storeBigEndian(flags, at: 2)
        output.storeBigEndian(1, at: 4)
        output.storeBigEndian(UInt16(truncatingIfNeeded: answers), at: 6)
        output.storeBigEndian(UInt16(truncatingIfNeeded: authorities), at: 8)
        output.storeBigEndian(UInt16(truncatingIfNeeded: additionals), at: 10)
        return end
    }

    private mutating func prepareOrder(_ count: Int) {
        guard count > 1 else { return }
        if order.count < count { order = Array(repeating: 0, count: count) }
        for index in 0..<count { order[index] = UInt32(truncatingIfNeeded: index) }
    }

    /// The part for a place: one step of a Fisher–Yates shuffle, as many of which are made as records fit.
    private mutating func choose(_ place: Int, of total: Int, fixed: Int) -> Int {
        guard total > 1 else { return 0 }
        if place >= fixed {
            let left = UInt64(total - place)
            order.swapAt(place, place + Int(truncatingIfNeeded: ((random.next() >> 32) &* left) >> 32))
        }
        return Int(order[place])
    }

    /// Addresses of the targets of SRV records, as additional records; their owners point to the targets.
    private func writeTargets(
        of answer: PackedAnswer, _ count: Int, from start: Int, into output: UnsafeMutableRawBufferPointer,
        at end: inout Int, room: Int
    ) -> Int {
        // Behind the pointer to the question, the fields of the record, and priority, weight and port.
        var target = start + 2 + 10 + 6
        var written = 0
        for place in 0..<count {
            let (record, address) = answer.part(count > 1 ? Int(order[place]) : 0)
            if !address.isEmpty {
                guard end + 2 + address.count <= room, target <= 0x3FFF else { break }
                output.storeBigEndian(0xC000 | UInt16(target), at: end)
                end += 2
                output.append(address, at: &end)
                written += 1
            }
            target += record.count
        }
        return written
    }

    private func writeOptions(dnssecOK: Bool, into output: UnsafeMutableRawBufferPointer, at end: inout Int) {
        output[end] = 0
        output.storeBigEndian(RecordType.opt.rawValue, at: end + 1)
        output.storeBigEndian(udpPayloadSize, at: end + 3)
        output.storeBigEndian(0, at: end + 5)
        output.storeBigEndian(dnssecOK ? 0x8000 : 0, at: end + 7)
        output.storeBigEndian(0, at: end + 9)
        end += 11
    }
}

extension UnsafeMutableRawBufferPointer {
    fileprivate func append(_ bytes: UnsafeRawBufferPointer, at end: inout Int) {
        UnsafeMutableRawBufferPointer(rebasing: self[end..<(end + bytes.count)]).copyMemory(from: bytes)
        end += bytes.count
    }
}
