import Model
import Platform
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Monitoring

@Suite(.timeLimit(.minutes(15))) struct TimelineHistoryTests {
    private let now = start + .seconds(86_400)

    /// A task of the service fails every minute for ten hours.
    private func crashLoop(of service: String) -> [TimelineRecord] {
        (0..<600).map { TimelineWorld.record(.restart, $0 * 60, about: service, isRepetitive: true) }
    }

    @Test func aCrashLoopKeepsItsNewestEntriesAndTheFirstOfEachHour() {
        var history = TimelineHistory()
        let (loop, other) = (crashLoop(of: "web"), TimelineWorld.record(.restart, 90, about: "db", isRepetitive: true))
        history.add(loop + [other], at: now)
        let hourly = stride(from: 0, to: 500, by: 60).map { loop[$0] }
        #expect(history.records.filter { $0 != other } == hourly + loop.suffix(100))
        #expect(history.records.contains(other))
        #expect(history.thinnedSeries() == [.init(loop[0]): loop[500].entry.time])
    }

    @Test(arguments: [1, 2, 3] as [UInt64])
    func theOrderOfArrivalAndRepetitionsDoNotMatter(seed: UInt64) {
        var random = Seeded(seed)
        let records = crashLoop(of: "web") + (0..<20).map { TimelineWorld.record(.release, $0 * 100) }
        var (whole, pieced) = (TimelineHistory(), TimelineHistory())
        whole.add(records, at: now)
        let shuffled = (records + records).shuffled(using: &random)
        for first in stride(from: 0, to: shuffled.count, by: 40) {
            pieced.add(Array(shuffled[first...].prefix(40)), at: now)
        }
        #expect(pieced.records == whole.records)
        #expect(pieced.add(records, at: now).isEmpty)
    }

    @Test func aFullKindLosesItsOldestRepetitiveEntriesAndNoOthers() {
        var history = TimelineHistory()
        let early = [TimelineWorld.record(.release, 0), TimelineWorld.record(.update, 0)]
        let scalings = (1...10_000).map { TimelineWorld.record(.update, $0, about: "s\($0)", isRepetitive: true) }
        history.add(early + scalings, at: now)
        let updates = history.records.filter { $0.entry.isOf(.update) }
        #expect(updates.reduce(0) { $0 + $1.weight } <= TimelineHistory.Limits.bytesOfKind)
        #expect(early.allSatisfy(history.records.contains))
        #expect(updates.count > 5_000 && updates.dropFirst().elementsEqual(scalings.suffix(updates.count - 1)))
    }

    @Test func entriesExpireAfterThirtyDaysAndDoNotComeBack() {
        var history = TimelineHistory()
        let records = [TimelineWorld.record(.release, 0), TimelineWorld.record(.release, 10)]
        history.add(records, at: now)
        let later = start + TimelineHistory.Limits.age + .seconds(5)
        history.expire(at: later)
        #expect(history.records == [records[1]])
        #expect(history.add(records, at: later).isEmpty)
    }
}
