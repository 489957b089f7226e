import LogStore
import Model
import Platform
import TestSupport
import Testing

struct LogArchiveTests {
    private let test: TestArchive

    init() throws { test = try TestArchive() }

    @Test func aNoisyServiceLosesItsOldestLinesAndAQuietOneNone() throws {
        var random = Seeded(1)
        try test.write(["quiet"], by: TestArchive.owner("quiet"))
        for round in 1...100 {
            // The service is created again each time, and keeps its name.
            let owner = LogOwner(serviceID: "id\(round / 10)", service: "noisy", labels: [:])
            try test.write((0..<1_000).map { _ in "\(random.next())" } + ["round \(round)."], from: round, by: owner)
            try test.archive.trim(to: 300_000, days: 14, at: Timestamp(seconds: 2_000))
            #expect(test.archive.diskBytes <= 300_000)
        }
        #expect(try test.find("quiet") == ["quiet"])
        #expect(
            try test.find("round 1.").isEmpty && test.find("round 9").count == 10 && test.find("round 100.").count == 1)
        #expect(try test.segments.reduce(0) { try $0 + Files.size($1) } <= 300_000)
    }

    @Test func linesGoAfterTheirDaysWithTheirFolder() throws {
        for day in 0...16 {
            if day < 2 { try test.write(["day \(day)"], from: day * 86_400) }
            try test.archive.trim(to: 1 << 30, days: 14, at: Timestamp(seconds: Int64(day * 86_400 + 43_200)))
            #expect(try test.find() == (0...1).filter { $0 <= day && day - $0 < 14 }.map { "day \($0)" })
        }
        #expect(try Files.list(test.folder.path).isEmpty)
    }

    @Test(
        arguments: [(1_000, 500, 0, 5), (40, 20, 0, 2), (40, 3, 2, 1), (40, 0, 2, 0.02)]
            as [(Double, Double, Double, Double)])
    func theBudgetGivesWayBeforeTheDiskIsFull(disk: Double, free: Double, used: Double, budget: Double) {
        #expect(
            LogRetention().budget(diskBytes: Int64(disk * 1e9), freeBytes: Int64(free * 1e9), used: Int64(used * 1e9))
                == Int64(budget * 1e9))
    }

    @Test func aBlockThatACrashHasTornIsDroppedAndLaterOnesAreFound() throws {
        try test.write(["first"])
        try test.write(["torn"], from: 1)
        let path = try #require(try test.segments.first)
        try Files.write(path, Files.read(path).dropLast(5))
        test.reopen()
        try test.write(["last"], from: 2)
        #expect(try test.find() == ["first", "last"] && test.parts().parts.last?.warning == nil)
    }

    @Test(arguments: 0..<200 as Range<UInt64>) func damageIsReportedAndGivesNoWrongLine(seed: UInt64) throws {
        var random = Seeded(seed)
        let lines = (0..<30).map { "line \($0)" }
        for start in [0, 10, 20] { try test.write(Array(lines[start..<start + 10]), from: start) }
        #expect(try test.find() == lines)
        test.reopen()
        let path = try #require(try test.segments.first)
        var bytes = try Files.read(path)
        bytes[.random(in: bytes.indices, using: &random)] ^= .random(in: 1...255, using: &random)
        try Files.write(path, bytes)
        let found = try test.find()
        #expect(found == lines.filter(found.contains))
        #expect(try found == lines || test.parts().parts.last?.warning?.contains("corrupt") == true)
    }

    @Test(arguments: [false, true]) func linesAreKeptAgainAfterSomebodyHasRemovedOrCutTheFiles(removes: Bool) throws {
        try test.write(["lost"])
        let path = try #require(try test.segments.first)
        if removes { try Files.remove(test.folder.path) } else { try Files.write(path, Files.read(path).dropLast(5)) }
        #expect(try test.parts().parts.last?.warning?.contains("corrupt") == true)
        try test.write(["new"], from: 1)
        try test.archive.trim(to: 1 << 30, days: 14, at: Timestamp(seconds: 86_400))
        #expect(try test.find() == ["new"] && test.parts().parts.last?.warning == nil)
    }

    @Test func aFolderWithoutAReadableOwnerIsNamedUntilItIsRemoved() throws {
        try test.write(["hidden"])
        let folder = Files.parent(of: try #require(try test.segments.first))
        try Files.write(folder + "/owner.json", [0])
        test.reopen()
        #expect(try test.parts().parts.last?.warning?.contains(folder) == true)
        try Files.remove(folder)
        #expect(try test.parts().parts.last?.warning == nil)
    }

    @Test func aGapThatTheBudgetMakesDuringASearchIsReported() throws {
        for second in 0..<3 {
            try test.write(["line"], from: second)
            test.reopen()
        }
        var scan = try test.archive.scan(for: LogSearch())
        #expect(scan.next().lines.count == 1)
        try test.archive.trim(to: 0, days: 14, at: Timestamp(seconds: 5))
        #expect(scan.next().warning?.contains("removed to free disk space") == true)
    }

    @Test func aTeamReadsAndRemovesOnlyTheLinesThatWereWrittenWithItsLabels() throws {
        for team in ["red", "blue"] {
            try test.write([team], by: TestArchive.owner("web", ["team": team, StackLabel.name: "shop"]))
        }
        let policy = AccessPolicy(rules: [.init(kind: .service, access: .write, labels: ["team=blue"])])
        #expect(try test.find { $0.policy = policy } == ["blue"])
        try test.archive.remove(where: LogRemoval(id: "", stack: "shop", policy: policy, nodeIDs: []).covers)
        test.reopen()
        #expect(try test.find() == ["red"])
    }
}
