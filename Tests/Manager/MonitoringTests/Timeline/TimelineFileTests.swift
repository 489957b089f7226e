import Model
import Platform
import Store
import Synchronization
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Monitoring

@Suite(.timeLimit(.minutes(15))) struct TimelineFileTests {
    private let keys = DataKeys(.first())
    private let clock = HandClock(start)
    private let records = (0..<3).map { TimelineWorld.record(.release, $0) }

    /// Runs a timeline over the folder, as a manager does from its start to its stop.
    private func run(in folder: String, _ body: (Timeline) async throws -> Void) async throws {
        let timeline = Timeline(of: Store(), nodeID: "m", in: folder, keys: keys, clock: clock)
        await timeline.load()
        try await body(timeline)
        try await timeline.save()
    }

    @Test func aTornLineIsSkippedAndDoesNotDamageTheNextOne() throws {
        let directory = try TemporaryDirectory()
        let file = TimelineFile(folder: directory.path, keys: keys)
        try Files.write(file.path, Array(try TimelineFile.encode(Array(records[..<2]), with: keys.newest).dropLast(9)))
        try Files.write(file.path + ".0123.tmp", [1])
        _ = try file.write([records[2]], with: keys.newest, replacing: false)
        let content = try file.load()
        #expect(content.records == [records[0], records[2]] && content.damagedLines == 1)
        #expect(try Files.list(directory.path) == ["timeline"])
    }

    @Test(arguments: [1, 2] as [UInt64])
    func aDamagedFileGivesOnlyRecordsThatWereWritten(seed: UInt64) async throws {
        let (file, records) = (TimelineFile(folder: "", keys: keys), records)
        let spice = ["\n", " ", "1 1 ", "2 1 ", "1 4294967296 ", "="].map { Array($0.utf8) }
        let mutator = Mutator([try TimelineFile.encode(records, with: keys.newest)], spice: spice, seed: seed)
        let survivors = Mutex(0)
        try await mutator.feed(atLeast: 1_000) { bytes, _ in
            let read = file.decode(bytes).records
            #expect(read.allSatisfy(records.contains))
            survivors.withLock { $0 += read.count }
            return !read.isEmpty
        }
        #expect(survivors.withLock { $0 } > 500)
    }

    @Test func aReplayAfterARestartAddsNothingToTheFile() async throws {
        let directory = try TemporaryDirectory()
        try await run(in: directory.path) { await $0.add(records) }
        let written = try Files.read(directory.file("timeline"))
        try await run(in: directory.path) { timeline in
            await timeline.add(records)
            let history = try await timeline.present()
            #expect(history.records == records)
        }
        #expect(try Files.read(directory.file("timeline")) == written)
    }

    @Test func onlyTheNewestDataKeyOpensTheFileAfterResealing() async throws {
        let directory = try TemporaryDirectory()
        let (first, second) = (keys.newest, try #require(keys.newest.successor()))
        try await run(in: directory.path) { await $0.add(records) }
        keys.add(second)
        try await run(in: directory.path) { timeline in
            #expect(await timeline.requestResealing() == false)
            try await timeline.save()
            #expect(try await timeline.reseal())
        }
        #expect(try TimelineFile(folder: directory.path, keys: DataKeys(second)).load().records == records)
        #expect(try TimelineFile(folder: directory.path, keys: DataKeys(first)).load().records.isEmpty)
    }

    @Test func recordsThatCouldNotBeWrittenAreWrittenLater() async throws {
        let directory = try TemporaryDirectory()
        let folder = directory.path
        try await run(in: folder) { timeline in
            try Files.remove(folder)
            await timeline.add(records)
            await #expect(throws: SystemError.self) { try await timeline.save() }
            try Files.createDirectories(folder)
        }
        #expect(try TimelineFile(folder: folder, keys: keys).load().records == records)
    }

    @Test func theFileOfACrashLoopStaysSmallAndIsEmptiedAfterThirtyDays() async throws {
        let directory = try TemporaryDirectory()
        let path = directory.file("timeline")
        try await run(in: directory.path) { timeline in
            for round in 0..<50 {
                await timeline.add(
                    (0..<100).map { TimelineWorld.record(.restart, round * 100 + $0, isRepetitive: true) })
                try await timeline.save()
                #expect(try Files.size(path) < Timeline.Limits.growthBytes * 5 / 4)
            }
            clock.advance(by: TimelineHistory.Limits.age + .seconds(86_400))
        }
        #expect(try Files.size(path) == 0)
    }
}
