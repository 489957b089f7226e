import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct TimelineQueryTests {
    private static let blue = ["team": "blue", StackLabel.name: "shop"]

    /// Team `red` had the stack `shop` first, and team `blue` has taken its name.
    private let records = [
        TimelineWorld.record(.release, 1, about: "shop"), TimelineWorld.record(.update, 2),
        TimelineWorld.record(.update, 3, about: "db"), TimelineWorld.record(.node, 4, about: "n1", labels: [:]),
        TimelineWorld.record(.release, 5, about: "shop", labels: blue), TimelineWorld.record(.update, 6, labels: blue),
        TimelineWorld.record(.update, 7, about: "alone", labels: [:]),
    ]

    private func listing(team: String? = nil, of more: [TimelineRecord] = [], _ change: (inout TimelineQuery) -> Void)
        async throws -> (seconds: [Int64], warnings: [String]?)
    {
        let cluster = try await TestCluster()
        if let team {
            let policy = AccessPolicy(rules: [.init(kind: .any, access: .read, labels: ["team=\(team)"])])
            try await cluster.write {
                try $0.put(AccessToken(id: team, createdAt: start, name: team, hash: "", policy: policy))
            }
        }
        var history = TimelineHistory()
        history.add(records + more, at: start)
        var query = TimelineQuery(view: try AccessView(cluster.snapshot, tokenID: team))
        change(&query)
        let listing = try query.listing(of: history)
        return (listing.entries.map { $0.time.seconds - start.seconds }, listing.warnings)
    }

    @Test func aStackAndAServiceIncludeReleasesAndNodes() async throws {
        #expect(try await listing { $0.stack = "shop" }.seconds == [1, 2, 3, 4, 5, 6])
        #expect(try await listing { $0.service = "web" }.seconds == [1, 2, 4, 5, 6])
        #expect(try await listing { $0.service = "alone" }.seconds == [4, 7])
        #expect(try await listing { $0.kinds = ["release", "node"] }.seconds == [1, 4, 5])
        #expect(
            try await listing { ($0.since, $0.until) = (start + .seconds(2), start + .seconds(3)) }.seconds == [2, 3])
    }

    @Test func aTeamThatTakesANameDoesNotSeeItsEarlierEntries() async throws {
        #expect(try await listing(team: "blue") { $0.stack = "shop" }.seconds == [5, 6])
        #expect(try await listing(team: "red") { _ in }.seconds == [1, 2, 3])
        await #expect(throws: Refusal.self) { try await listing(team: "blue") { $0.service = "db" } }
        await #expect(throws: Refusal.self) { try await listing(team: "green") { $0.stack = "shop" } }
    }

    @Test func teamsDoNotSeeAReleaseWithoutCommonLabels() async throws {
        let release = TimelineWorld.record(.release, 9, about: "mixed", labels: [:])
        #expect(try await listing(of: [release]) { _ in }.seconds.contains(9))
        #expect(try await listing(team: "blue", of: [release]) { _ in }.seconds == [5, 6])
    }

    @Test func omittedEntriesAreReported() async throws {
        let cut = try await listing { $0.limit = 2 }
        #expect(cut.seconds == [6, 7] && cut.warnings == ["Only the newest 2 of 7 entries are shown."])
        let loop = (100..<300).map { TimelineWorld.record(.restart, $0, isRepetitive: true) }
        #expect(try await listing(of: loop) { _ in }.warnings?.first?.contains("restart entries about web") == true)
        #expect(try await listing(of: loop) { $0.since = start + .seconds(200) }.warnings == nil)
        #expect(try await listing(team: "blue", of: loop) { _ in }.warnings == nil)
    }
}
