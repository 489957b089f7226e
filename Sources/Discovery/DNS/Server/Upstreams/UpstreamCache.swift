/// The parts of a question that make answers of upstream servers differ, apart from their size.
struct UpstreamQuestion: Hashable {
    private var question: DNSQuestion
    private var hasOptions: Bool
    private var dnssecOK: Bool
    private var isCheckingDisabled: Bool

    var name: DomainName { question.name }

    init(_ question: DNSQuestion, of query: DNSMessage) {
        self.question = question
        hasOptions = query.edns != nil
        dnssecOK = query.edns?.dnssecOK ?? false
        isCheckingDisabled = query.isCheckingDisabled
    }
}

/// Answers of upstream servers, for as long as they say. Those used least recently go first when there are too many.
struct UpstreamCache {
    /// Bytes in one generation of two.
    static let generationLimit = 4 << 20
    /// Estimated size of an entry besides the bytes of its answer.
    private static let overhead = 256

    private struct Entry {
        var answer: UpstreamAnswer
        /// In seconds.
        var stored: Int64
    }

    /// When the young generation is full, it becomes the old one, and the old one is dropped. What is asked for moves back.
    private var young: [UpstreamQuestion: Entry] = [:]
    private var old: [UpstreamQuestion: Entry] = [:]
    private var youngBytes = 0

    var count: Int { young.count + old.count }

    mutating func removeAll() { self = UpstreamCache() }

    /// The answer, with the seconds since it was stored.
    mutating func answer(to question: UpstreamQuestion, now: Int64) -> (answer: UpstreamAnswer, age: UInt32)? {
        guard let entry = young[question] ?? old[question] else { return nil }
        let age = UInt32(clamping: now - entry.stored)
        guard age < entry.answer.lifetime else {
            if let gone = young.removeValue(forKey: question) { youngBytes -= Self.size(gone) }
            old[question] = nil
            return nil
        }
        if let entry = old.removeValue(forKey: question) { insert(entry, for: question) }
        return (entry.answer, age)
    }

    mutating func store(_ answer: UpstreamAnswer, to question: UpstreamQuestion, now: Int64) {
        guard answer.lifetime > 0 else { return }
        old[question] = nil
        insert(Entry(answer: answer, stored: now), for: question)
    }

    private mutating func insert(_ entry: Entry, for question: UpstreamQuestion) {
        if youngBytes + Self.size(entry) > Self.generationLimit {
            old = young
            young = [:]
            youngBytes = 0
        }
        if let former = young.updateValue(entry, forKey: question) { youngBytes -= Self.size(former) }
        youngBytes += Self.size(entry)
    }

    private static func size(_ entry: Entry) -> Int { entry.answer.bytes.count + overhead }
}
