import Platform
import Synchronization

/// Keeps content from being collected while it comes in: no image names it yet.
///
/// Whoever receives content holds a lease. What is found or stored meanwhile is kept until every lease has ended that was there at that time.
final class ContentLeases: Sendable {
    /// An uncompressed blob may have the digest that names an unpacked layer.
    enum Content: Hashable {
        case blob(ContentDigest)
        case layer(ContentDigest)
    }

    struct Lease: Hashable { fileprivate var beginning: UInt64 }

    private struct State {
        /// Counts leases and uses, so that they have an order.
        var clock: UInt64 = 0
        var leases: Set<UInt64> = []
        /// The lease of a collection: it prolongs what others need, and needs nothing itself.
        var collection: UInt64?
        /// When each content was used last.
        var uses: [Content: UInt64] = [:]
        /// Content that stays without a lease, until this monotonic time.
        var reserved: [Content: Duration] = [:]

        func isKept(_ content: Content, at now: Duration) -> Bool {
            uses[content] != nil || reserved[content].map { now < $0 } ?? false
        }
    }

    /// Content that is reserved, above which what has ended is forgotten.
    private static let reservations = 1_000

    private let state = Mutex(State())
    private let time: any TimeSource

    init(time: any TimeSource) { self.time = time }

    func begin(collecting: Bool = false) -> Lease {
        state.withLock { state in
            state.clock += 1
            state.leases.insert(state.clock)
            if collecting { state.collection = state.clock }
            return Lease(beginning: state.clock)
        }
    }

    /// What was found or stored since the lease began, by whomever.
    func content(since lease: Lease) -> [ContentDigest] {
        state.withLock { state in
            state.uses.filter { $0.value > lease.beginning }.map { use in
                switch use.key {
                case .blob(let digest), .layer(let digest): digest
                }
            }
        }
    }

    func end(_ lease: Lease) {
        state.withLock { state in
            state.leases.remove(lease.beginning)
            if state.collection == lease.beginning { state.collection = nil }
            guard let oldest = state.leases.min() else {
                state.uses = [:]
                return
            }
            state.uses = state.uses.filter { $0.value > oldest }
        }
    }

    /// Whether nobody receives content.
    var isIdle: Bool { state.withLock { $0.leases.isEmpty } }

    /// Whether nobody has begun to receive content since this lease began.
    func isLatest(_ lease: Lease) -> Bool { state.withLock { $0.clock == lease.beginning } }

    /// Content that is kept now.
    var kept: Set<Content> {
        let now = time.monotonic
        return state.withLock { state in
            Set(state.uses.keys).union(state.reserved.keys.filter { state.isKept($0, at: now) })
        }
    }

    /// Says whether the content is there, and keeps it if so.
    func keep<E: Error>(_ content: Content, if isThere: () throws(E) -> Bool) throws(E) -> Bool {
        try state.withLock { state throws(E) in
            guard try isThere() else { return false }
            if state.leases.count == (state.collection == nil ? 0 : 1) { return true }
            state.clock += 1
            state.uses[content] = state.clock
            return true
        }
    }

    /// Says whether the content is there, and keeps it for so long if it is.
    func reserve(_ content: Content, for duration: Duration, if isThere: () -> Bool) -> Bool {
        state.withLock { state in
            guard isThere() else { return false }
            let now = time.monotonic
            if state.reserved.count >= Self.reservations { state.reserved = state.reserved.filter { now < $0.value } }
            state.reserved[content] = now + duration
            return true
        }
    }

    /// Takes content away, unless somebody needs it.
    func unlessKept<E: Error>(_ content: Content, _ remove: () throws(E) -> Void) throws(E) {
        try state.withLock { state throws(E) in
            if !state.isKept(content, at: time.monotonic) { try remove() }
        }
    }
}
