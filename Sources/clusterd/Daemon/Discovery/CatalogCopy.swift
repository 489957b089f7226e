import Discovery
import HTTP
import Model
import Platform
import Synchronization

/// Keeps a worker's copy of the catalog: whole when it begins, then what changes, by questions that a manager answers once something
/// has. Without a manager the copy stays as it is, or is read from the disk after a start.
final class CatalogCopy: LeaderContact {
    /// Has a manager answer.
    typealias Ask = @Sendable (HTTPRequest) async throws -> HTTPResponse

    enum Limits {
        /// How long a manager waits for a change before it says that there is none.
        static let waitSeconds = 20
        static let retry = Backoff(from: .milliseconds(100), to: .seconds(5))
        /// Between two saves of a changing catalog.
        static let saveRest = ControlLoop.Rest.times(200, within: .seconds(30)...(.seconds(600)))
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
        /// Whether a manager has sent changes since the last save.
        var isUnsaved = false
    }

    private let keeper: CatalogKeeper
    private let loop: EventLoop
    private let ask: Ask
    /// Locked during a save, so that former access rules never overwrite later ones.
    private let file: Mutex<CatalogFile?>
    private let saves = Signal()
    private let onStanding: @Sendable (Standing) -> Void
    private let state = Mutex(State())
    private let log = Logger("catalog")

    /// - Parameter onStanding: told whenever the standing is another one than before.
    init(
        in keeper: CatalogKeeper, loop: EventLoop, file: CatalogFile? = nil,
        onStanding: @escaping @Sendable (Standing) -> Void = { _ in },
        ask: @escaping Ask
    ) {
        self.keeper = keeper
        self.loop = loop
        self.file = Mutex(file)
        self.onStanding = onStanding
        self.ask = ask
    }

    /// Nil until a manager has answered for the first time, or the saved copy is in use.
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
        async let _: Void = ControlLoop(to: "save the catalog", on: loop.time, wokenBy: saves, rest: Limits.saveRest)
            .run {
                await self.save()
                return nil
            }
        var retry = Limits.retry
        while !Task.isCancelled {
            do {
                try await update()
                retry.reset()
            } catch {
                if Task.isCancelled { break }
                if knowsLeader, standing == nil { await restore() }
                lose(error)
                // Thousands of nodes lose the same manager.
                try? await loop.time.sleep(for: retry.next() * Double.random(in: 0.5...1.5))
            }
        }
        await save()
    }

    private func save() async {
        guard state.withLock({ $0.isUnsaved }) else { return }
        await write()
    }

    /// Writes the present copy. After a failure there is no file, because the former one may allow too much.
    private func write() async {
        do {
            try await runOnThread(named: "catalog") { [self] in
                try file.withLock { file in
                    state.withLock { $0.isUnsaved = false }
                    guard let file, let standing else { return }
                    do {
                        try file.save(
                            .init(
                                catalog: keeper.current, standing: standing, savedAt: loop.time.wall + lastContact * -1)
                        )
                    } catch {
                        state.withLock { $0.isUnsaved = true }
                        try file.remove()
                        throw error
                    }
                }
            }
        } catch { log.warning("cannot save the catalog", ["error": "\(error)"]) }
    }

    /// Answers from the saved copy until a manager sends the whole catalog.
    func restore() async {
        do {
            let saved = try await runOnThread(named: "catalog") { [self] in try file.withLock { try $0?.load() } }
            guard let saved else { return }
            // The DNS server must have the rules before it has the names.
            onStanding(saved.standing)
            keeper.replace(by: saved.catalog)
            let lostAt = loop.time.monotonic - max(.zero, loop.time.wall - saved.savedAt)
            state.withLock { $0 = State(standing: saved.standing, lostAt: lostAt) }
            log.info("no manager sends the catalog, using the saved copy", ["from": saved.savedAt])
        } catch { log.warning("ignoring the saved catalog", ["error": "\(error)"]) }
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
            throw HTTPError(.badGateway, "the manager's catalog response is truncated")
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
        let hasNewRules = standing != Standing(anonymous: head.anonymous) || areQueriesRead
        note(Standing(anonymous: head.anonymous), at: head.revision)
        if batches > 0 { state.withLock { $0.isUnsaved = true } }
        // New access rules are on the disk before the next request confirms them.
        if hasNewRules { await write() } else { saves.wake() }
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
