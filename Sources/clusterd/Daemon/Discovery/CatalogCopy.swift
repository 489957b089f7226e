import Discovery
import HTTP
import Model
import Platform
import Synchronization

/// Keeps a worker's copy of the catalog: whole when it begins, then what changes, by questions that a manager answers once something
/// has. Without a manager the copy stays as it is.
final class CatalogCopy: LeaderContact {
    /// Has a manager answer.
    typealias Ask = @Sendable (HTTPRequest) async throws -> HTTPResponse

    enum Limits {
        /// How long a manager waits for a change before it says that there is none.
        static let waitSeconds = 20
        static let retry = Backoff(from: .milliseconds(100), to: .seconds(5))
    }

    /// The last message of a manager, beside the catalog.
    struct Standing: Sendable, Equatable {
        /// Rights of callers of the discovery port without a token; nil if they may do everything.
        var anonymous: AccessPolicy?
    }

    private struct State {
        var standing: Standing?
        /// Up to where the copy is as the managers' catalog; nil if it may be another cluster's.
        var revision: UInt64?
        /// The manager that sent it.
        var origin: String?
        /// That manager's digest of the policy in `standing`; nil if it has sent none.
        var policyDigest: String?
        /// When the first attempt failed after which none has succeeded, in monotonic time.
        var lostAt: Duration?
    }

    private let keeper: CatalogKeeper
    private let loop: EventLoop
    private let ask: Ask
    private let onStanding: @Sendable (Standing) -> Void
    private let state = Mutex(State())
    private let log = Logger("catalog")

    /// - Parameter onStanding: told whenever the standing is another one than before.
    init(
        in keeper: CatalogKeeper, loop: EventLoop, onStanding: @escaping @Sendable (Standing) -> Void = { _ in },
        ask: @escaping Ask
    ) {
        self.keeper = keeper
        self.loop = loop
        self.onStanding = onStanding
        self.ask = ask
    }

    /// Nil until a manager has answered for the first time.
    var standing: Standing? { state.withLock { $0.standing } }

    /// Whether a manager answers.
    var knowsLeader: Bool { state.withLock { $0.lostAt == nil } }

    /// For how long none has; zero while one does.
    var lastContact: Duration {
        let lostAt = state.withLock { $0.lostAt }
        return lostAt.map { max(.zero, loop.time.monotonic - $0) } ?? .zero
    }

    /// Follows the managers' catalog until the task is cancelled.
    func run() async {
        var retry = Limits.retry
        while !Task.isCancelled {
            do {
                try await update()
                retry.reset()
            } catch {
                if Task.isCancelled { return }
                lose(error)
                // Thousands of nodes lose the same manager.
                try? await loop.time.sleep(for: retry.next() * Double.random(in: 0.5...1.5))
            }
        }
    }

    private func lose(_ error: any Error) {
        let now = loop.time.monotonic
        let isNews = state.withLock { state in
            defer { state.lostAt = state.lostAt ?? now }
            return state.lostAt == nil
        }
        if isNews { log.info("no manager sends the catalog", ["reason": "\(error)"]) }
    }

    /// Asks for news once.
    func update() async throws {
        var query: [(String, String?)] = [
            ("wait", "\(Limits.waitSeconds)"), ("packed", PackedFrames.coding),
            ("queries", keeper.current.queries.digest),
        ]
        let (revision, origin, digest) = state.withLock { ($0.revision, $0.origin, $0.policyDigest) }
        if let revision { query.append(("after", "\(revision)")) }
        if let origin { query.append(("of", origin)) }
        if let digest { query.append((CatalogFeed.anonymousOption, digest)) }
        let response = try await ask(HTTPRequest(.get, DiscoveryHost.catalogPath, query: query))
        guard response.status == .ok else { throw try await HTTPError(response) }
        var frames = FrameReader(limit: CatalogNews.Limits.frameBytes)
        var head: CatalogNews.Head?
        var batches = 0
        var isPacked = false
        var areQueriesRead = false
        // Those that were sent, until they are in the catalog.
        var queries: PreparedQueries?
        var next = Catalog()
        next.replace(queries: keeper.current.queries, at: 0)
        for try await piece in response.body {
            for frame in try frames.take(piece) {
                guard let first = head else {
                    head = try HTTPJSON.decode(CatalogNews.Head.self, from: frame)
                    isPacked = head?.isPacked == true
                    continue
                }
                // Nothing else writes while this node is a worker.
                try Task.checkCancellation()
                if first.hasQueries == true, !areQueriesRead {
                    areQueriesRead = true
                    queries = try PreparedQueries(decoding: frame)
                    continue
                }
                for batch in try isPacked ? Self.unpack(frame) : [CatalogNews.Batch(frame)] {
                    batches += 1
                    if first.isWhole {
                        next.apply(batch.changes, at: batch.revision)
                    } else {
                        // With the first change, so that whoever has saved a query finds it once the revision is reached.
                        keeper.apply(batch.changes, queries: queries, at: batch.revision)
                        queries = nil
                        state.withLock { $0.revision = batch.revision }
                    }
                }
                isPacked = false
            }
        }
        guard let head, batches == head.batches else {
            throw HTTPError(.badGateway, "the manager's answer about the catalog is cut short")
        }
        try Task.checkCancellation()
        if let queries {
            if head.isWhole {
                next.replace(queries: queries, at: head.revision)
            } else {
                keeper.apply([], queries: queries, at: head.revision)
            }
        }
        if head.isWhole { keeper.replace(by: next) }
        keeper.advance(to: head.revision)
        state.withLock { $0.origin = response.headers[CatalogFeed.originField] }
        note(Standing(anonymous: head.anonymous), at: head.revision)
        state.withLock { $0.policyDigest = response.headers[CatalogFeed.anonymousField] }
    }

    private static func unpack(_ frame: [UInt8]) throws -> [CatalogNews.Batch] {
        var frames = FrameReader(limit: CatalogNews.Limits.frameBytes)
        return try frames.take(try PackedFrames.unpack(frame)).map { try CatalogNews.Batch($0) }
    }

    private func note(_ standing: Standing, at revision: UInt64) {
        let isNews = state.withLock { state in
            defer { (state.standing, state.revision, state.lostAt) = (standing, revision, nil) }
            return state.standing != standing
        }
        if isNews { onStanding(standing) }
    }
}
