import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite struct SnapshotIndexTests {
    private static let start = Timestamp(seconds: 1_800_000_000)

    private func index(_ kinds: [VolumeSnapshot.Kind], options: [String: String] = [:]) -> SnapshotIndex {
        var index = SnapshotIndex(volume: NodeVolume(name: "data"))
        index.volume.options = options
        index.snapshots = kinds.enumerated().map { VolumeSnapshot(id: "\($0)", kind: $1, createdAt: Self.start) }
        return index
    }

    @Test func pruningKeepsManualSnapshotsTheNewestOfEachKindAndTheBasesOfCopies() {
        var index = index(
            [.manual, .scheduled, .copy, .update, .scheduled, .copy, .scheduled, .copy], options: ["snapshot-keep": "2"]
        )
        index.bases = ["node2": ["2", "7"]]
        index.prune()
        #expect(index.snapshots.map(\.id) == ["0", "2", "3", "4", "6", "7"])
    }

    @Test func snapshotsOfReleasesAreNotPushedOutByThoseOfUpdates() {
        var index = index([.update, .update, .update, .update], options: ["snapshot-keep": "1"])
        for place in 0...1 { index.snapshots[place].name = "before-release-\(place)" }
        index.prune()
        #expect(index.snapshots.map(\.id) == ["1", "3"])
    }

    @Test func standbyIsCompleteOnlyWithThePresentStateAndThenFollowsRemovals() {
        let primary = index([.manual, .manual, .copy])
        var standby = index([])
        standby.snapshots = [VolumeSnapshot(id: "removed", kind: .manual, createdAt: Self.start)]
        for id in ["0", "1"] {
            #expect(primary.firstMissing(in: Set(standby.snapshots.map(\.id)))?.id == id)
            standby.add(received: id, of: primary.snapshots, askedAt: nil)
        }
        #expect(standby.current == nil && primary.firstMissing(in: Set(standby.snapshots.map(\.id))) == nil)
        standby.add(received: "2", of: primary.snapshots, askedAt: Self.start)
        #expect(standby.current?.snapshotID == "2" && standby.snapshots == primary.snapshots)
    }

    @Test(arguments: [(59, false), (60, true), (-5, true)]) func scheduleSurvivesAClockThatIsSetBack(
        seconds: Int, isDue: Bool
    ) {
        #expect(
            index([.scheduled], options: ["snapshot-every": "1m"]).isScheduledSnapshotDue(
                at: Self.start + .seconds(seconds)) == isDue)
    }

    @Test func firstFormatIsRead() throws {
        let text = """
            {"bases":{"n":["0a"]},"current":{"askedAt":"2027-01-15T08:00:00Z","snapshotID":"0a"},"programs":{"db":"ff"},"snapshots":[\
            {"CreatedAt":"2027-01-15T08:00:00Z","ID":"0a","Kind":"manual","Name":"first"}],"version":1,"volume":{"Lineage":"01","Name":"data"}}
            """
        let index = try JSON.decode(SnapshotIndex.self, from: Array(text.utf8))
        #expect(try index.snapshot(called: "first").id == "0a" && JSON.encode(index) == Array(text.utf8))
    }

    @Test func onlySnapshotsOfCopiesAreOverdueAndOnlyAfterTwoIntervals() {
        let index = index([.manual, .copy, .scheduled], options: ["interval": "1m"])
        #expect(index.overdueCopySnapshots(at: Self.start + .seconds(130)) == [])
        #expect(index.overdueCopySnapshots(at: Self.start + .seconds(140)) == ["1"])
    }

    @Test func copyWhoseSnapshotIsGoneIsNotComplete() {
        var index = index([.manual, .copy])
        index.current = .init(snapshotID: "1", askedAt: Self.start)
        index.keepSnapshots { $0 == "0" }
        #expect(index.snapshots.map(\.id) == ["0"] && index.current == nil)
    }
}
