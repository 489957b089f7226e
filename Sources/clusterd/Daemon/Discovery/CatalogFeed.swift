import ControlAPI
import Discovery
import HTTP
import Model
import Platform

/// The catalog on its way to the nodes that keep a copy: whole, or what has changed. Each batch is encoded once for all of them.
actor CatalogFeed {
    enum Limits {
        /// Encoded changes that are kept.
        static let frames = 1_024
        /// How long the whole catalog is kept encoded: nodes that restart together ask for it together.
        static let whole: Duration = .seconds(30)
        /// How long a question may wait for a change.
        static let waitSeconds = 30
        /// Attempts to send the whole catalog while more changes than are kept.
        static let attempts = 3
    }

    typealias Packing = @Sendable ([UInt8]) throws -> [UInt8]

    private struct Whole: Sendable {
        let revision: UInt64
        let frames: [[UInt8]]
        /// All of them in one.
        let packed: [UInt8]

        init(_ catalog: Catalog, at revision: UInt64, _ pack: Packing) throws {
            var frames: [[UInt8]] = []
            var rest = catalog.allChanges[...]
            repeat {
                let changes = Array(rest.prefix(CatalogNews.Limits.batch))
                rest = rest.dropFirst(changes.count)
                frames.append(CatalogNews.Batch(revision: revision, changes: changes).frame)
            } while !rest.isEmpty
            (self.revision, self.frames) = (revision, frames)
            packed = CatalogNews.frame(try pack(frames.reduce(into: []) { $0 += $1 }))
        }
    }

    /// The header that names the manager whose catalog the answer has.
    static let originField = "X-Martlet-Catalog-Origin"

    /// The header with a digest of the answer's policy for callers without a token.
    static let anonymousField = "X-Martlet-Anonymous"
    /// The query parameter in which a copy returns that digest once it applies the policy.
    static let anonymousOption = "anonymous"

    /// Only this manager's changes continue a copy that it sent: others take several changes together at other places.
    private let origin = Identifier.random()
    private let keeper: CatalogKeeper
    private let loop: EventLoop
    private let revision: @Sendable () -> UInt64
    private let pack: Packing
    /// By the revision of the change.
    private var frames: [UInt64: [UInt8]] = [:]
    private var whole: Task<Whole, any Error>?

    /// - Parameters:
    ///   - revision: that of the state from which the catalog is derived.
    ///   - pack: compresses the whole catalog, as `PackedFrames` says.
    init(
        _ keeper: CatalogKeeper, loop: EventLoop, revision: @escaping @Sendable () -> UInt64,
        pack: @escaping Packing = { try PackedFrames.pack($0) }
    ) {
        self.keeper = keeper
        self.loop = loop
        self.revision = revision
        self.pack = pack
    }

    /// Answers a copy once there are news for it (`CatalogNews`), or without any after some time. The query has the copy's revision,
    /// `after`, unless it has nothing yet, who sent it that, `of`, the seconds to `wait`, how the whole catalog may be compressed,
    /// `packed`, and the digest of its prepared `queries`.
    ///
    /// - Parameter anonymous: what those may do on the discovery port who show no token; nil if they may do everything.
    func respond(
        to request: HTTPRequest, anonymous: @Sendable () -> AccessPolicy?
    ) async throws -> HTTPResponse {
        var revision = request.query["after"].flatMap { UInt64($0) }
        // A manager that has just begun to lead may be behind for a moment. One that stays behind has another past.
        if let revision { try await keeper.reach(revision: revision) }
        if let sender = request.query["of"], sender != origin { revision = nil }
        // Another policy is news too.
        let hasPolicy =
            request.query[Self.anonymousOption].map { $0 == AnonymousConfirmations.digest(of: anonymous()) } ?? true
        if let revision, hasPolicy {
            let wait = Duration.seconds(min(max(0, try request.query.integer("wait") ?? 0), Limits.waitSeconds))
            // An empty catalog's index is 1.
            try await keeper.change(of: .all, after: max(1, revision), within: wait)
        }
        let (whole, changes) = try await news(after: revision)
        let isPacked = whole != nil && request.query["packed"] == PackedFrames.coding
        // Looked at last, so that they are at least as new as the revision.
        let queries = keeper.current.queries
        let hasQueries = request.query["queries"].map { $0 != queries.digest } ?? false
        let head = CatalogNews.Head(
            revision: changes.last?.0 ?? whole?.revision ?? revision ?? 0, isWhole: whole != nil,
            batches: (whole?.frames.count ?? 0) + changes.count, anonymous: anonymous(),
            isPacked: isPacked ? true : nil, hasQueries: hasQueries ? true : nil)
        let start = isPacked ? [whole?.packed ?? []] : whole?.frames ?? []
        let first = hasQueries ? [try head.frame, CatalogNews.frame(queries.encoded)] : [try head.frame]
        let frames = first + start + encode(changes)
        let headers: HTTPHeaders = [
            "Content-Type": "application/octet-stream", Self.originField: origin,
            Self.anonymousField: AnonymousConfirmations.digest(of: head.anonymous),
        ]
        return HTTPResponse(
            .ok, headers: headers,
            body: .stream(length: frames.reduce(0) { $0 + $1.count }) { writer in
                for frame in frames { try await writer.write(frame) }
            })
    }

    private typealias Changes = [(UInt64, [CatalogChange])]

    /// What changed since the revision, or the whole catalog and what changed since it was encoded.
    private func news(after revision: UInt64?) async throws -> (whole: Whole?, changes: Changes) {
        if let revision, let changes = keeper.changes(after: revision) { return (nil, changes) }
        // A manager that has just started is still at it. Half a catalog would take names away.
        let newest = self.revision()
        try await keeper.reach(revision: newest)
        guard keeper.changes(after: newest) != nil else {
            throw HTTPError(.serviceUnavailable, "the catalog of this manager is not complete yet. Try again")
        }
        for _ in 0..<Limits.attempts {
            let whole = try await encodedWhole(atLeast: newest)
            if let changes = keeper.changes(after: whole.revision) { return (whole, changes) }
            self.whole = nil
        }
        throw HTTPError(.serviceUnavailable, "the catalog changes too quickly to be sent. Try again")
    }

    private func encode(_ changes: Changes) -> [[UInt8]] {
        changes.map { revision, changes in
            if let frame = frames[revision] { return frame }
            let frame = CatalogNews.Batch(revision: revision, changes: changes).frame
            if frames.count >= Limits.frames { frames = [:] }
            frames[revision] = frame
            return frame
        }
    }

    /// - Parameter newest: a revision that the catalog has reached, maybe without a change of its own.
    private func encodedWhole(atLeast newest: UInt64) async throws -> Whole {
        if let whole { return try await value(of: whole) }
        let catalog = keeper.current
        let revision = max(newest, catalog.revision)
        // Shared by all who ask meanwhile, whoever of them leaves.
        let task = Task { [pack] in
            try await runOnThread(named: "catalog") { try Whole(catalog, at: revision, pack) }
        }
        whole = task
        loop.schedule(after: Limits.whole) { [weak self] in
            // Ends at once.
            Task { await self?.forget(task) }
        }
        return try await value(of: task)
    }

    /// A failure is not kept: whoever asks next has it tried again.
    private func value(of task: Task<Whole, any Error>) async throws -> Whole {
        do { return try await task.value } catch {
            forget(task)
            throw error
        }
    }

    private func forget(_ old: Task<Whole, any Error>) { if whole == old { whole = nil } }
}
