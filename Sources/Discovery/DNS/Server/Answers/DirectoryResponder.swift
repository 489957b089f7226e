/// Answers queries about the cluster's domain, and says which are others' to answer. Touches nothing but the directory.
///
/// For one thread: it keeps the answers that it encoded until the directory changes.
struct DirectoryResponder: ~Copyable {
    /// The result of a query. Replies are in the output, so many bytes of it.
    enum Outcome: Equatable {
        case reply(Int)
        /// The reply ends with an alias of this name, which is others' to resolve.
        case alias(Int, of: DomainName)
        /// The whole query is others' to answer.
        case forward
        /// Not a query: answering could start a loop.
        case ignore
    }

    /// Queries by what became of them, apart from forwarded ones.
    struct Counts: Equatable {
        var answered = 0
        /// Well formed, but of a kind that is not answered.
        var refused = 0
        var damaged = 0
    }

    /// A reply without records and without authority.
    private static let refusal: [UInt8] = [
        UInt8(truncatingIfNeeded: ResponseCode.refused.rawValue), 0, 0, 0, 0, 0, 0, 0,
    ]

    private(set) var counts = Counts()
    private let zone: DirectoryZone
    /// Bytes of the largest UDP reply, whatever a client says it takes.
    private let udpLimit: UInt16
    private let cache = AnswerCache()
    private var revision: UInt64?
    private var writer: ReplyWriter
    private var random: FastRandom
    /// The name of the query at hand, in lower case.
    private let name = UnsafeMutableRawBufferPointer.allocate(byteCount: DomainName.maximumLength, alignment: 1)

    init(_ zone: DirectoryZone, udpLimit: UInt16, seed: UInt64) {
        self.zone = zone
        self.udpLimit = udpLimit
        random = FastRandom(seed: seed)
        writer = ReplyWriter(udpPayloadSize: udpLimit, random: FastRandom(seed: ~seed))
    }

    deinit { name.deallocate() }

    /// Forgets what the directory no longer says. To be called before a group of queries.
    mutating func refresh() {
        let current = zone.directory.revision
        guard revision != current else { return }
        revision = current
        cache.removeAll()
    }

    /// Takes the counts since the last time.
    mutating func takeCounts() -> Counts {
        defer { counts = Counts() }
        return counts
    }

    /// - Parameters:
    ///   - mayForward: whether this client may have names of others resolved. If not, queries for them are refused.
    ///   - client: the sender's address, for answers that depend on it.
    ///   - output: room for the largest message of the transport.
    mutating func respond(
        to bytes: UnsafeRawBufferPointer, over transport: QueryResponder.Transport, mayForward: Bool,
        from client: HostAddress? = nil, into output: UnsafeMutableRawBufferPointer
    ) -> Outcome {
        guard let query = PlainQuery(bytes, lowercasing: name) else {
            return respondToUnusual(bytes, over: transport, mayForward: mayForward, from: client, into: output)
        }
        let limit = transport == .tcp ? DNSMessage.maximumLength : udpLimit(of: query)
        let key = UnsafeRawBufferPointer(rebasing: name[..<query.nameLength])
        if let known = cache.answer(key, query.type, hash: query.hash) {
            counts.answered += 1
            return .reply(writer.write(known, to: query, in: bytes, into: output, limit: limit, mayForward: mayForward))
        }

        if let packed = zone.packedAddresses(of: key, query.type) {
            counts.answered += 1
            _ = cache.insert(packed, to: key, query.type, hash: query.hash)
            let count = packed.withUnsafeBytes {
                writer.write(
                    PackedAnswer(bytes: $0), to: query, in: bytes, into: output, limit: limit, mayForward: mayForward)
            }
            return .reply(count)
        }
        let question = DNSQuestion(DomainName(uncheckedWire: Array(key)), query.type)
        let isRecursive = mayForward && query.isRecursionDesired
        let answer = zone.answer(question.name, question.type, for: client, using: &random)
        if answer == nil, isRecursive { return .forward }
        let packed = answer.map { PackedAnswer.pack($0, to: question) } ?? Self.refusal
        if answer == nil { counts.refused += 1 } else { counts.answered += 1 }
        if let answer, answer.isLasting, query.type.isFrequent {
            _ = cache.insert(packed, to: key, query.type, hash: query.hash)
        }
        let count = packed.withUnsafeBytes {
            writer.write(
                PackedAnswer(bytes: $0), to: query, in: bytes, into: output, limit: limit, mayForward: mayForward)
        }
        if isRecursive, let target = answer?.continuation { return .alias(count, of: target) }
        return .reply(count)
    }

    private func udpLimit(of query: PlainQuery) -> Int {
        Int(min(max(query.udpPayloadSize ?? 0, UInt16(DNSMessage.plainUDPLength)), udpLimit))
    }

    /// Refuses damaged and unsupported queries. Others are put into the usual form: a question may have pointers, and
    /// records may follow that say nothing here, such as signatures.
    private mutating func respondToUnusual(
        _ bytes: UnsafeRawBufferPointer, over transport: QueryResponder.Transport, mayForward: Bool,
        from client: HostAddress?, into output: UnsafeMutableRawBufferPointer
    ) -> Outcome {
        guard bytes.count >= DNSMessage.headerLength, bytes[2] & 0x80 == 0 else {
            counts.damaged += 1
            return .ignore
        }
        let reply: [UInt8]
        do {
            let query = try DNSMessage(decoding: Array(bytes))
            guard let code = QueryResponder.refusal(of: query) else {
                var plain = DNSMessage(id: query.id, query: query.questions[0])
                plain.recursionDesired = query.recursionDesired
                plain.isCheckingDisabled = query.isCheckingDisabled
                plain.edns = query.edns.map { EDNS(udpPayloadSize: $0.udpPayloadSize, dnssecOK: $0.dnssecOK) }
                return plain.encoded().withUnsafeBytes {
                    respond(to: $0, over: transport, mayForward: mayForward, from: client, into: output)
                }
            }
            counts.refused += 1
            reply = QueryResponder.failure(of: query, code, over: transport)
        } catch {
            counts.damaged += 1
            reply = QueryResponder.refusal(ofUnreadable: Array(bytes))
        }
        // Checked here: `copyBytes` checks only in debug builds.
        guard reply.count <= output.count else { return .ignore }
        output.copyBytes(from: reply)
        return .reply(reply.count)
    }
}

extension ZoneAnswer {
    /// The same for as long as the directory does not change.
    fileprivate var isLasting: Bool { responseCode == .noError && aliases == 0 && !isForOnce }
}

extension RecordType {
    /// Whether programs ask for this type over and over.
    fileprivate var isFrequent: Bool { self == .a || self == .aaaa || self == .srv }
}

extension DirectoryResponder {
    /// The same with a reply of its own.
    mutating func respond(
        to query: [UInt8], over transport: QueryResponder.Transport, mayForward: Bool, from client: HostAddress? = nil
    ) -> (Outcome, reply: [UInt8]) {
        var outcome = Outcome.ignore
        let limit = transport == .tcp ? DNSMessage.maximumLength : Int(QueryResponder.udpLimit)
        let reply = [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
            outcome = query.withUnsafeBytes {
                respond(
                    to: $0, over: transport, mayForward: mayForward, from: client,
                    into: UnsafeMutableRawBufferPointer(buffer))
            }
            switch outcome {
            case .reply(let length), .alias(let length, _): count = length
            case .forward, .ignore: count = 0
            }
        }
        return (outcome, reply)
    }
}
