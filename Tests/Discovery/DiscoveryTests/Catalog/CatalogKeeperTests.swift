import HTTP
import Platform
import TestSupport
import Testing

@testable import Discovery

@Suite(.timeLimit(.minutes(15))) struct CatalogKeeperTests {
    private let clock = HandClock()
    private let loop: EventLoop
    private let keeper: CatalogKeeper

    init() throws {
        loop = try EventLoop(name: "catalog", time: clock)
        keeper = CatalogKeeper(loop: loop)
        keeper.apply([.put(.node(CatalogNode(name: "n", address: "10.0.0.1")))], at: 1)
    }

    private func put(_ name: String, port: Int = 0, at revision: UInt64) {
        keeper.apply([.put(.service(CatalogService(node: "n", id: name, name: name, port: port)))], at: revision)
    }

    /// scenarios.md, Catalog, 4.
    @Test func onlyThoseAreWokenWhoseTopicChanged() async throws {
        defer { loop.stop() }
        put("web", at: 5)
        try await keeper.change(of: .service("web"), after: 4, within: .seconds(600))
        async let waiting: Void = keeper.change(of: .service("WEB"), after: 5, within: .seconds(600))
        try await eventually { keeper.waiting == 1 }
        for number in 0..<100 as Range<UInt64> { put("other\(number)", at: 6 + number) }
        try await loop.settle()
        #expect(keeper.waiting == 1)
        put("web", port: 80, at: 200)
        try await waiting
        #expect(keeper.current.index(of: .service("web")) == 200 && keeper.waiting == 0)
    }

    @Test func theTimeOrTheClientEndsAWait() async throws {
        defer { loop.stop() }
        // On the loop, so that its time is set once that has settled.
        let waiting = Task(executorPreference: loop) {
            try await keeper.change(of: .services, after: 9, within: .seconds(16))
        }
        try await loop.settle()
        #expect(keeper.waiting == 1)
        clock.advance(by: .seconds(17))
        try await waiting.value
        let left = Task { try await keeper.change(of: .services, after: 9, within: .seconds(16)) }
        try await eventually { keeper.waiting == 1 }
        left.cancel()
        await #expect(throws: CancellationError.self) { try await left.value }
        #expect(keeper.waiting == 0)
    }

    @Test func tenThousandMayWait() async throws {
        defer { loop.stop() }
        put("web", at: 2)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<10_000 {
                group.addTask(executorPreference: loop) { [keeper] in
                    let topic: CatalogTopic = number < 9_000 ? .service("web") : .service("none\(number)")
                    try await keeper.change(of: topic, after: 2, within: .seconds(600))
                }
            }
            try await eventually { keeper.waiting == 10_000 }
            put("web", port: 80, at: 3)
            for _ in 0..<9_000 { _ = try await group.next() }
            #expect(keeper.waiting == 1_000)
            group.cancelAll()
        }
    }

    /// scenarios.md, Catalog, 4: a restore from an older snapshot.
    @Test func anOlderCatalogWakesEverybodyWithItsIndex() async throws {
        defer { loop.stop() }
        put("web", at: 50)
        async let waiting: Void = keeper.change(of: .service("web"), after: 50, within: .seconds(600))
        try await eventually { keeper.waiting == 1 }
        var older = Catalog()
        older.apply(keeper.current.allChanges, at: 7)
        keeper.replace(by: older)
        try await waiting
        #expect(keeper.current.index(of: .service("web")) == 7)
        #expect(keeper.changes(after: 50) == nil, "a copy of what was before starts anew")
    }

    @Test func aNewerCatalogWakesThoseForWhomItIsOne() async throws {
        defer { loop.stop() }
        put("web", at: 5)
        put("db", at: 6)
        var newer = Catalog()
        newer.apply(
            [
                .put(.node(CatalogNode(name: "n", address: "10.0.0.1"))),
                .put(.service(CatalogService(node: "n", id: "web", name: "web"))),
            ], at: 20)
        async let waiting: Void = keeper.change(of: .service("db"), after: 6, within: .seconds(600))
        async let other: Void = keeper.change(of: .service("web"), after: 6, within: .seconds(600))
        try await eventually { keeper.waiting == 2 }
        keeper.replace(by: newer)
        try await waiting
        #expect(keeper.current.index(of: .service("web")) == 5 && keeper.waiting == 1)
        put("web", port: 1, at: 21)
        try await other
        #expect(!keeper.current.services.contains { $0.name == "db" })
    }

    @Test func aCopyFollowsByChanges() throws {
        defer { loop.stop() }
        var random = Seeded(7)
        var copy = Catalog()
        copy.apply(keeper.current.allChanges, at: keeper.current.revision)
        for revision in 2..<600 as Range<UInt64> {
            keeper.apply([PlainCatalog.drawn(&random), PlainCatalog.drawn(&random)], at: revision)
            guard revision % 7 == 0 else { continue }
            let changes = try #require(keeper.changes(after: copy.revision))
            for (revision, changes) in changes { copy.apply(changes, at: revision) }
            #expect(PlainCatalog(copy) == PlainCatalog(keeper.current))
            #expect(copy.index(of: .service("web")) == keeper.current.index(of: .service("web")))
        }
        #expect(keeper.changes(after: copy.revision)?.allSatisfy { $0.0 > copy.revision } == true)
        #expect(keeper.changes(after: 10_000) == nil, "nobody can know what is yet to come")
    }

    @Test func aHistoryKeepsTheLatestChanges() {
        defer { loop.stop() }
        var history = CatalogHistory(after: 7)
        #expect(history.changes(after: 7)?.isEmpty == true && history.changes(after: 6) == nil)
        let changes = Array(repeating: CatalogChange.removeNode("n"), count: 100)
        for revision in 10..<1_010 as Range<UInt64> { history.append(changes, at: revision) }
        #expect(history.changes(after: 7) == nil)
        #expect(history.changes(after: 1_000)?.map { $0.0 } == Array(1_001..<1_010))
        let kept = history.changes(after: history.start)?.map { $0.1.count }.reduce(0, +) ?? 0
        #expect((CatalogHistory.limit - 100...CatalogHistory.limit * 2).contains(kept))
    }

    @Test func readWaitsForARevisionSeenElsewhere() async throws {
        defer { loop.stop() }
        put("web", at: 5)
        try await keeper.reach(revision: 5)
        async let late: Void = keeper.reach(revision: 9)
        let later = Task(executorPreference: loop) { try await keeper.reach(revision: 90) }
        try await eventually { keeper.waiting == 2 }
        try await loop.settle()
        keeper.advance(to: 9)
        try await late
        #expect(keeper.waiting == 1)
        clock.advance(by: CatalogKeeper.Limits.patience)
        try await later.value
    }
}
