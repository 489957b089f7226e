import Glibc
import Platform
import Synchronization

/// Answers for names outside of the cluster's domain by what upstream servers say, and keeps their answers.
actor UpstreamResolver {
    enum Limit {
        /// Queries that wait for an answer.
        static let waiting = 4_096
    }

    /// A reply that ends with an alias of a name of others. The answer for that name completes it.
    struct Partial: Sendable {
        var reply: [UInt8]
        var target: DomainName
    }

    /// A question that upstream servers are being asked, and who else wants its answer.
    private struct Flight {
        struct Key: Hashable {
            var question: UpstreamQuestion
            var transport: QueryResponder.Transport
        }

        enum End: Sendable {
            case answer([UInt8])
            case failure
            /// The query had ended before.
            case missed
        }

        var waiters: [CheckedContinuation<End, Never>] = []
        /// A server that was asked has sent it here.
        var isLooping = false
    }

    nonisolated let loop: EventLoop
    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }

    private let log = Logger("dns")
    /// Where queries are taken: an upstream server with this address is this very server.
    private nonisolated let own: SocketAddress
    /// Whether only the host itself reaches the server.
    private nonisolated let isPrivate: Bool
    private nonisolated let counters: NameServerCounters
    private nonisolated let cache = Mutex(UpstreamCache())
    private nonisolated let waiting = Atomic(0)
    private var source: UpstreamSource
    private var listed = UpstreamServers([])
    /// Those that are asked for names of addresses, and for all others.
    private var usable = (addresses: UpstreamServers([]), others: UpstreamServers([]))
    private let silent = SilentServers()
    private var nextChoice = Int64.max
    private var loops = LoopGuard()
    private var random = SystemRandomNumberGenerator()
    private var flights: [Flight.Key: Flight] = [:]

    init(_ source: UpstreamSource, own: SocketAddress, counters: NameServerCounters, loop: EventLoop) {
        self.source = source
        self.own = own
        isPrivate = own.isLoopback
        self.counters = counters
        self.loop = loop
    }

    // MARK: From any thread

    /// Whether names of others are resolved for this client: for the host itself and private networks. Others could use the server
    /// to flood a victim with answers.
    nonisolated func serves(_ client: @autoclosure () -> HostAddress?) -> Bool {
        if isPrivate { return true }
        return client().map { $0.isPrivate || $0 == own.host } ?? false
    }

    /// The answer where it is known already.
    nonisolated func cachedAnswer(to bytes: [UInt8], over transport: QueryResponder.Transport) -> [UInt8]? {
        guard let query = try? DNSMessage(decoding: bytes), let question = query.questions.first else { return nil }
        return cachedAnswer(to: query, question, over: transport)
    }

    private nonisolated func cachedAnswer(
        to query: DNSMessage, _ question: DNSQuestion, over transport: QueryResponder.Transport
    ) -> [UInt8]? {
        let now = seconds
        guard let (answer, age) = cache.withLock({ $0.answer(to: UpstreamQuestion(question, of: query), now: now) })
        else { return nil }
        counters.cached.increment()
        return answer.reply(to: query, age: age, limit: limit(of: query, transport))
    }

    /// Hands the answer of the upstream servers, or SERVFAIL, to `reply` on the loop's thread.
    nonisolated func resolve(
        _ bytes: [UInt8], over transport: QueryResponder.Transport, completing partial: Partial? = nil,
        _ reply: @escaping @Sendable ([UInt8]) -> Void
    ) {
        guard begin() else { return reply(Self.failure(of: bytes, over: transport)) }
        // Bounded by the limit on waiting queries, and by the time that upstream servers are given.
        Task(executorPreference: loop) {
            defer { self.end() }
            reply(await self.resolved(bytes, over: transport, completing: partial))
        }
    }

    /// The same for a task that waits for the answer.
    nonisolated(nonsending) func answer(
        _ bytes: [UInt8], over transport: QueryResponder.Transport, completing partial: Partial? = nil
    ) async -> [UInt8] {
        guard begin() else { return Self.failure(of: bytes, over: transport) }
        defer { end() }
        return await resolved(bytes, over: transport, completing: partial)
    }

    private nonisolated func begin() -> Bool {
        if waiting.add(1, ordering: .relaxed).newValue <= Limit.waiting { return true }
        end()
        counters.overloaded.increment()
        return false
    }

    private nonisolated func end() { waiting.subtract(1, ordering: .relaxed) }

    private nonisolated(nonsending) func resolved(
        _ bytes: [UInt8], over transport: QueryResponder.Transport, completing partial: Partial?
    ) async -> [UInt8] {
        guard let query = try? DNSMessage(decoding: bytes), let question = query.questions.first else {
            return QueryResponder.refusal(ofUnreadable: bytes)
        }
        guard let partial else { return await answer(query, question, over: transport) }
        var rest = query
        rest.questions = [DNSQuestion(partial.target, question.type)]
        let answer = await answer(rest, rest.questions[0], over: transport)
        return Self.join(partial.reply, answer, limit: limit(of: query, transport))
    }

    private static func failure(of bytes: [UInt8], over transport: QueryResponder.Transport) -> [UInt8] {
        guard let query = try? DNSMessage(decoding: bytes) else { return QueryResponder.refusal(ofUnreadable: bytes) }
        return QueryResponder.failure(of: query, .serverFailure, over: transport)
    }

    /// The reply with the records that its last alias leads to; SERVFAIL where nobody could say them.
    private static func join(_ reply: [UInt8], _ answer: [UInt8], limit: Int) -> [UInt8] {
        guard var whole = try? DNSMessage(decoding: reply), let rest = try? DNSMessage(decoding: answer) else {
            return reply
        }
        let isAnswered = rest.responseCode == .noError || rest.responseCode == .noSuchName
        whole.answers += rest.answers
        whole.responseCode = isAnswered ? rest.responseCode : .serverFailure
        whole.isTruncated = whole.isTruncated || rest.isTruncated
        return whole.encoded(limit: limit)
    }

    private nonisolated func limit(of query: DNSMessage, _ transport: QueryResponder.Transport) -> Int {
        guard transport == .udp else { return DNSMessage.maximumLength }
        let size = query.edns?.udpPayloadSize ?? 0
        return Int(min(max(size, UInt16(DNSMessage.plainUDPLength)), own.replyLimit))
    }

    private nonisolated var seconds: Int64 { loop.time.nanoseconds / 1_000_000_000 }

    // MARK: On the loop

    private func answer(
        _ query: DNSMessage, _ question: DNSQuestion, over transport: QueryResponder.Transport
    ) async -> [UInt8] {
        updateServers()
        if let server = loops.server(asking: question.name) {
            let isForAddresses = question.name.isOfAddresses
            if !loops.isExcluded(server, forAddresses: isForAddresses, now: seconds) {
                exclude(server, forAddresses: isForAddresses)
            }
            return QueryResponder.failure(of: query, .refused, over: transport)
        }
        let key = Flight.Key(question: UpstreamQuestion(question, of: query), transport: transport)
        while flights[key] != nil {
            checkForLoops(near: question.name)
            switch await end(of: key) {
            case .answer(let bytes): return reply(to: query, with: bytes, over: transport)
            case .failure: return QueryResponder.failure(of: query, .serverFailure, over: transport)
            case .missed: continue
            }
        }
        // The answer may have arrived while the query was on its way to the loop.
        if let known = cachedAnswer(to: query, question, over: transport) { return known }
        flights[key] = Flight()
        let bytes = await ask(question, of: query, over: transport)
        let now = seconds
        if let answer = try? UpstreamAnswer(bytes), answer.lifetime > 0 {
            cache.withLock { $0.store(answer, to: key.question, now: now) }
        }
        for waiter in flights.removeValue(forKey: key)?.waiters ?? [] { waiter.resume(returning: .answer(bytes)) }
        return reply(to: query, with: bytes, over: transport)
    }

    private func reply(
        to query: DNSMessage, with bytes: [UInt8], over transport: QueryResponder.Transport
    ) -> [UInt8] {
        (try? UpstreamAnswer(bytes))?.reply(to: query, limit: limit(of: query, transport))
            ?? QueryResponder.failure(of: query, .serverFailure, over: transport)
    }

    /// Options of the client stay here: those in the answer would be wrong for others who ask the same.
    private func ask(
        _ question: DNSQuestion, of query: DNSMessage, over transport: QueryResponder.Transport
    ) async -> [UInt8] {
        counters.forwarded.increment()
        var request = DNSMessage(id: query.id, query: question)
        request.isCheckingDisabled = query.isCheckingDisabled
        request.edns = query.edns.map { EDNS(udpPayloadSize: QueryResponder.udpLimit, dnssecOK: $0.dnssecOK) }
        let forwarder = UpstreamForwarder(loop: loop, upstreams: servers(for: question.name), silent: silent)
        return await forwarder.answer(request, bytes: request.encoded(), over: transport)
    }

    private func end(of key: Flight.Key) async -> Flight.End {
        await withCheckedContinuation { continuation in
            // It may have ended between the look and the wait.
            guard let flight = flights[key] else { return continuation.resume(returning: .missed) }
            if flight.isLooping { return continuation.resume(returning: .failure) }
            flights[key]?.waiters.append(continuation)
        }
    }

    // MARK: Servers

    private func updateServers() {
        let current = source.current()
        guard current != listed else {
            // Those that were left out for long enough get another chance.
            if seconds >= nextChoice { chooseServers() }
            return
        }
        listed = current
        loops.reset()
        cache.withLock { $0.removeAll() }
        for server in current.servers where own.isReached(by: server) {
            log.warning("an upstream server is this server itself, and is left out", ["server": server])
        }
        chooseServers()
    }

    private func chooseServers() {
        let now = seconds
        nextChoice = loops.nextReturn(after: now)
        let others = listed.removing { own.isReached(by: $0) }
        usable = (
            others.removing { loops.isExcluded($0, forAddresses: true, now: now) },
            others.removing { loops.isExcluded($0, forAddresses: false, now: now) }
        )
    }

    private func servers(for name: DomainName) -> UpstreamServers {
        name.isOfAddresses ? usable.addresses : usable.others
    }

    private func checkForLoops(near name: DomainName) {
        for probe in loops.check(servers(for: name).servers, near: name, now: seconds, using: &random) {
            let query = DNSMessage(id: 0, query: DNSQuestion(probe.name, .a))
            let forwarder = UpstreamForwarder(loop: loop, upstreams: UpstreamServers([probe.server]))
            // One for each server, at most every few seconds.
            Task(executorPreference: loop) { _ = await forwarder.answer(query, bytes: query.encoded(), over: .udp) }
        }
    }

    /// Its copies of our queries get an error, so that it stops waiting for us, and we for it.
    private func exclude(_ server: SocketAddress, forAddresses isForAddresses: Bool) {
        log.warning(
            "an upstream server sends queries back here, and is left out",
            [
                "server": server, "names": isForAddresses ? "of addresses" : "all but those of addresses",
                "seconds": LoopGuard.exclusion,
            ])
        loops.exclude(server, forAddresses: isForAddresses, now: seconds)
        chooseServers()
        for key in Array(flights.keys) where key.question.name.isOfAddresses == isForAddresses {
            flights[key]?.isLooping = true
            let waiters = flights[key]?.waiters ?? []
            flights[key]?.waiters = []
            for waiter in waiters { waiter.resume(returning: .failure) }
        }
    }
}
