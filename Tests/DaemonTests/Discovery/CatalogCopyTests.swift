import Discovery
import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Daemon

/// A worker's copy of the catalog, and the managers that send it.
@Suite(.timeLimit(.minutes(15))) struct CatalogCopyTests {
    /// A manager as far as copies know it.
    private final class Manager: Sendable {
        let keeper: CatalogKeeper
        let feed: CatalogFeed

        init(_ loop: EventLoop) {
            keeper = CatalogKeeper(loop: loop)
            feed = CatalogFeed(keeper, loop: loop) { [keeper] in keeper.current.revision }
        }
    }

    private static func node(_ name: String, _ address: String = "10.0.0.1") -> CatalogChange {
        .put(.node(CatalogNode(name: name, address: address)))
    }

    private static func service(_ id: String, port: Int = 80) -> CatalogChange {
        .put(.service(CatalogService(node: "n1", id: id, name: "web", port: port)))
    }

    /// A copy that asks whoever `manager` names, without waiting for changes.
    private static func copy(
        _ loop: EventLoop, of manager: @escaping @Sendable () throws -> Manager,
        anonymous: @escaping @Sendable () -> AccessPolicy? = { nil }
    ) -> (CatalogCopy, CatalogKeeper) {
        let keeper = CatalogKeeper(loop: loop)
        let copy = CatalogCopy(in: keeper, loop: loop) { request in
            #expect(request.path == DiscoveryHost.catalogPath && request.query["wait"] == "20")
            let query = ["after", "packed"].compactMap { name in request.query[name].map { (name, $0) } }
            return try await manager().feed.respond(
                to: HTTPRequest(.get, request.path, query: query), anonymous: anonymous)
        }
        return (copy, keeper)
    }

    @Test func aCopyBeginsWithTheWholeCatalogAndFollowsItsChanges() async throws {
        let loop = try EventLoop(name: "copy", time: HandClock())
        defer { loop.stop() }
        let manager = Manager(loop)
        manager.keeper.apply([Self.node("n1"), Self.service("a")], at: 5)
        let policy = AccessPolicy(rules: [.init(kind: .service, access: .read)])
        let (copy, keeper) = Self.copy(loop, of: { manager }, anonymous: { policy })
        #expect(copy.standing == nil)
        try await copy.update()
        #expect(keeper.current.instances(of: "web").map(\.service.id) == ["a"])
        #expect(copy.standing == .init(anonymous: policy))
        manager.keeper.apply([Self.service("b")], at: 7)
        manager.keeper.apply([.removeService(node: "n1", id: "a")], at: 9)
        try await copy.update()
        #expect(keeper.current.instances(of: "web").map(\.service.id) == ["b"])
        // Blocking queries go on wherever a client asks next.
        #expect(keeper.current.index(of: .service("web")) == 9 && keeper.current.revision == 9)
    }

    @Test func aStartWithoutAManagerUsesTheSavedCopyWithTheLastRules() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "copy", time: clock)
        defer { loop.stop() }
        let folder = try TemporaryDirectory()
        let file = CatalogFile(dataDirectory: folder.path, nodeID: "n1")
        let manager = Manager(loop)
        manager.keeper.apply([Self.node("n1")] + (0..<3_000).map { Self.service("i\($0)") }, at: 5)
        let policy = Mutex<AccessPolicy?>(nil)
        let first = CatalogCopy(in: CatalogKeeper(loop: loop), loop: loop, file: file) { request in
            try await manager.feed.respond(to: HTTPRequest(.get, request.path)) { policy.withLock { $0 } }
        }
        try await first.update()
        let closed = AccessPolicy(rules: [])
        policy.withLock { $0 = closed }
        try await first.update()
        clock.advance(by: .seconds(90))

        let keeper = CatalogKeeper(loop: loop)
        let second = CatalogCopy(
            in: keeper, loop: loop, file: file,
            onStanding: { standing in #expect(standing.anonymous == closed && keeper.current.revision == 0) },
            ask: { _ in throw ManagerReach.noLeader })
        let whole = try Files.read(file.path)
        for damaged in [[], Array(whole.dropLast()), [2] + Array(whole.dropFirst())] as [[UInt8]] {
            try Files.write(file.path, damaged)
            await second.restore()
            #expect(second.standing == nil && keeper.current.revision == 0)
        }
        try Files.write(file.path, whole)
        await second.restore()
        #expect(second.standing == .init(anonymous: closed))
        #expect(keeper.current.instances(of: "web").count == 3_000)
        #expect(!second.knowsLeader && second.lastContact == .seconds(90))
        try file.remove()
        let names = try Files.list(folder.path)
        #expect(names.isEmpty)
    }

    /// Former nodes read it as it is.
    @Test func theWholeCatalogIsCompressedForThoseWhoSaySo() async throws {
        let loop = try EventLoop(name: "copy", time: HandClock())
        defer { loop.stop() }
        let manager = Manager(loop)
        manager.keeper.apply([Self.node("n1")] + (0..<3_000).map { Self.service("i\($0)") }, at: 5)
        let plain = try await manager.feed.respond(to: HTTPRequest(.get, "/catalog")) { nil }.body.collect(
            upTo: 1 << 24)
        let packed = try await manager.feed.respond(to: HTTPRequest(.get, "/catalog?packed=zstd")) { nil }.body
            .collect(upTo: 1 << 24)
        #expect(packed.count < plain.count / 8)
        let (copy, keeper) = Self.copy(loop, of: { manager })
        try await copy.update()
        #expect(keeper.current.instances(of: "web").count == 3_000)
        var random = Seeded(7)
        for _ in 0..<200 {
            var damaged = Array(packed.dropFirst(4 + Int(packed[3]) + 4))
            damaged[Int.random(in: 0..<damaged.count, using: &random)] ^= 0xFF
            _ = try? PackedFrames.unpack(Array(damaged.prefix(Int.random(in: 0...damaged.count, using: &random))))
        }
    }

    /// Nodes of former versions say nothing of queries, and get none.
    @Test func queriesAreSentToThoseWhoHaveOthers() async throws {
        let loop = try EventLoop(name: "copy", time: HandClock())
        defer { loop.stop() }
        let manager = Manager(loop)
        func queries(_ name: String) throws -> PreparedQueries {
            let query = PreparedQuery(
                id: "q", createdAt: .init(seconds: 1), name: name, selection: .init(service: "web"))
            return try PreparedQueries(decoding: try JSON.encode([["query": query]]))
        }
        let keeper = CatalogKeeper(loop: loop)
        let heads = Mutex<[CatalogNews.Head]>([])
        let copy = CatalogCopy(in: keeper, loop: loop) { request in
            let query = ["after", "of", "packed", "queries"].compactMap { name in
                request.query[name].map { (name, $0) }
            }
            let answer = try await manager.feed.respond(to: HTTPRequest(.get, request.path, query: query)) { nil }
            let bytes = try await answer.body.collect(upTo: 1 << 20)
            var reader = FrameReader(limit: 1 << 20)
            let frames = try reader.take(bytes)
            let head = try HTTPJSON.decode(CatalogNews.Head.self, from: try #require(frames.first))
            heads.withLock { $0.append(head) }
            return HTTPResponse(answer.status, headers: answer.headers, body: HTTPBody(bytes))
        }
        let steps: [(UInt64, [CatalogChange], PreparedQueries?)] = [
            (5, [Self.node("n1")], try queries("a")), (7, [], try queries("b")), (9, [Self.service("a")], nil),
            (11, [Self.service("b")], try queries("c")), (13, [], PreparedQueries()),
        ]
        for (revision, changes, queries) in steps {
            manager.keeper.apply(changes, queries: queries, at: revision)
            try await copy.update()
            #expect(keeper.current.revision == revision)
            #expect(keeper.current.queries == manager.keeper.current.queries, "revision \(revision)")
            #expect(heads.withLock { $0.last?.hasQueries } == (queries == nil ? nil : true))
        }
        #expect(keeper.current.queries == PreparedQueries() && keeper.current.instances(of: "web").count == 2)

        manager.keeper.apply([], queries: try queries("d"), at: 15)
        for target in ["/catalog", "/catalog?after=13"] {
            let answer = try await manager.feed.respond(to: HTTPRequest(.get, target)) { nil }
            var reader = FrameReader(limit: 1 << 20)
            let frames = try reader.take(try await answer.body.collect(upTo: 1 << 20))
            let text = String(decoding: try #require(frames.first), as: UTF8.self)
            #expect(!text.contains("ueries") && text.contains(#""batches":\#(frames.count - 1)"#), "\(text)")
        }
    }

    @Test func failedEncodingIsTriedAgainWithTheNextQuestion() async throws {
        let loop = try EventLoop(name: "copy", time: HandClock())
        defer { loop.stop() }
        let keeper = CatalogKeeper(loop: loop)
        keeper.apply([Self.node("n1")], at: 5)
        let attempts = Atomic(0)
        let feed = CatalogFeed(
            keeper, loop: loop, revision: { 5 },
            pack: { bytes in
                if attempts.add(1, ordering: .relaxed).oldValue == 0 { throw HTTPError(.badGateway, "out of memory") }
                return try PackedFrames.pack(bytes)
            })
        let request = HTTPRequest(.get, "/catalog")
        await #expect(throws: HTTPError.self) { try await feed.respond(to: request) { nil } }
        for _ in 0..<2 { _ = try await feed.respond(to: request) { nil } }
        // The good one is kept.
        #expect(attempts.load(ordering: .relaxed) == 2)
    }

    @Test func anAnswerWaitsForAChange() async throws {
        let loop = try EventLoop(name: "copy", time: HandClock())
        defer { loop.stop() }
        let manager = Manager(loop)
        manager.keeper.apply([Self.node("n1")], at: 5)
        let request = HTTPRequest(.get, "/catalog?after=5&wait=30")
        let answer = Task(executorPreference: loop) { try await manager.feed.respond(to: request) { nil } }
        try await loop.settle()
        manager.keeper.apply([Self.service("a")], at: 6)
        var reader = FrameReader(limit: 1_000)
        let frames = try reader.take(try await answer.value.body.collect(upTo: 10_000))
        let head = try HTTPJSON.decode(CatalogNews.Head.self, from: try #require(frames.first))
        #expect(head == .init(revision: 6, isWhole: false, batches: 1, anonymous: nil) && frames.count == 2)
        #expect(try frames.last.map { try CatalogNews.Batch($0) }?.changes == [Self.service("a")])
    }

    /// The cluster was restored from a backup: what was known of its lost changes goes, too.
    @Test func aManagerWithAnOlderStateReplacesTheCopy() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "copy", time: clock)
        defer { loop.stop() }
        let (former, restored) = (Manager(loop), Manager(loop))
        former.keeper.apply([Self.node("n1"), Self.service("a"), Self.service("b")], at: 20)
        restored.keeper.apply([Self.node("n1"), Self.service("a")], at: 10)
        let isRestored = Atomic(false)
        let (copy, keeper) = Self.copy(loop, of: { isRestored.load(ordering: .relaxed) ? restored : former })
        try await copy.update()
        #expect(keeper.current.instances(of: "web").count == 2)
        isRestored.store(true, ordering: .relaxed)
        let update = Task { try await copy.update() }
        try await clock.advance(by: .seconds(1)) { keeper.current.revision == 10 }
        try await update.value
        #expect(keeper.current.instances(of: "web").map(\.service.id) == ["a"])
    }

    /// Managers take each other's place, lag behind, and break off in the middle of an answer.
    @Test(arguments: 1...20 as ClosedRange<UInt64>) func whateverHappensTheCopyBecomesTheSame(seed: UInt64) async throws
    {
        let clock = HandClock()
        let loop = try EventLoop(name: "copy", time: clock)
        defer { loop.stop() }
        let managers = [Manager(loop), Manager(loop)]
        let asked = Mutex((random: Seeded(seed), isCalm: false))
        let keeper = CatalogKeeper(loop: loop)
        let copy = CatalogCopy(in: keeper, loop: loop) { request in
            let (manager, cut) = asked.withLock { asked in
                let manager = managers[asked.isCalm ? 0 : Int.random(in: 0..<2, using: &asked.random)]
                return (manager, asked.isCalm ? nil : Int.random(in: 0..<2_000, using: &asked.random))
            }
            let query = request.query["after"].map { [("after", $0)] } ?? []
            var answer = try await manager.feed.respond(to: HTTPRequest(.get, request.path, query: query)) { nil }
            let bytes = try await answer.body.collect(upTo: 1 << 20)
            guard let cut, cut < bytes.count else {
                answer.body = HTTPBody(bytes)
                return answer
            }
            answer.body = .stream { writer in
                try await writer.write(Array(bytes.prefix(cut)))
                throw HTTPError(.badGateway, "cut off")
            }
            return answer
        }
        var random = Seeded(seed)
        var late: [(UInt64, [CatalogChange])] = []
        for revision in 1...200 as ClosedRange<UInt64> {
            let id = "i\(Int.random(in: 0..<20, using: &random))"
            let changes: [CatalogChange] =
                switch Int.random(in: 0..<4, using: &random) {
                case 0: [.removeService(node: "n1", id: id)]
                case 1: [.removeNode("n1"), Self.node("n1")]
                default: [Self.node("n1"), Self.service(id, port: Int(revision))]
                }
            managers[0].keeper.apply(changes, at: revision)
            late.append((revision, changes))
            if Int.random(in: 0..<5, using: &random) == 0 {
                for (revision, changes) in late { managers[1].keeper.apply(changes, at: revision) }
                late = []
                let isDone = Atomic(false)
                Task {
                    try? await copy.update()
                    isDone.store(true, ordering: .relaxed)
                }
                try await clock.advance(by: .seconds(1)) { isDone.load(ordering: .relaxed) }
            }
        }
        asked.withLock { $0.isCalm = true }
        try await copy.update()
        #expect(Set(keeper.current.allChanges) == Set(managers[0].keeper.current.allChanges), "seed \(seed)")
        #expect(copy.lastContact == .zero)
    }

    /// Without a manager the copy stays, and says for how long it has been alone.
    @Test func aCopyOutlivesItsManagers() async throws {
        let clock = HandClock()
        let loop = try EventLoop(name: "copy", time: clock)
        defer { loop.stop() }
        let manager = Manager(loop)
        manager.keeper.apply([Self.node("n1"), Self.service("a")], at: 5)
        let isLost = Atomic(false)
        let (copy, keeper) = Self.copy(
            loop,
            of: {
                if isLost.load(ordering: .relaxed) { throw ManagerReach.noLeader }
                return manager
            })
        let running = Task { await copy.run() }
        defer { running.cancel() }
        try await eventually { keeper.current.revision == 5 }
        isLost.store(true, ordering: .relaxed)
        try await clock.advance(by: .milliseconds(100)) { copy.lastContact >= .seconds(3) }
        #expect(keeper.current.instances(of: "web").count == 1)
        isLost.store(false, ordering: .relaxed)
        try await clock.advance(by: .milliseconds(100)) { copy.lastContact == .zero }
    }

    @Test func framesComeInPieces() throws {
        var reader = FrameReader(limit: 10)
        #expect(try reader.take([2, 0]) == [])
        #expect(try reader.take([0, 0, 7]) == [])
        #expect(try reader.take([8, 0, 0, 0, 0, 1, 0, 0, 0, 9, 5]) == [[7, 8], [], [9]])
        #expect(throws: HTTPError.self) { try reader.take([0, 0, 1]) }
        #expect(throws: (any Error).self) { try CatalogNews.Batch([1, 2, 3]) }
    }
}
