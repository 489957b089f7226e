import LogStore
import Model
import Platform
import TestSupport
import Testing

struct LogScanTests {
    private let test: TestArchive

    init() throws { test = try TestArchive() }

    @Test(arguments: 0..<20 as Range<UInt64>, [false, true])
    func hitsOfOverlappingBlocksAreSortedAndNoneIsBeforeAnEarlierPosition(seed: UInt64, isReversed: Bool)
        throws
    {
        var random = Seeded(seed)
        var wanted: [Int64] = []
        for block in 0..<30 {
            let (start, hits) = (
                Int.random(in: 0..<500, using: &random), (0..<50).map { _ in Bool.random(using: &random) }
            )
            try test.write(
                hits.map { $0 ? "a hit" : "nothing" }, from: start, by: TestArchive.owner("s\(block % 3)"),
                task: "\(block)")
            for (index, isHit) in hits.enumerated() where isHit && (100...400).contains(start + index) {
                wanted.append(Int64(start + index))
            }
            if block % 7 == 0 { test.reopen() }
        }
        let parts = try test.parts("hit") {
            $0.isReversed = isReversed
            $0.since = Timestamp(seconds: 100)
            $0.until = Timestamp(seconds: 400)
        }.parts
        let sign: Int64 = isReversed ? -1 : 1
        #expect(parts.flatMap(\.lines).map { $0.time.seconds * sign } == wanted.map { $0 * sign }.sorted())
        let positions = parts.flatMap { $0.lines.map(\.time) + [$0.reached].compactMap(\.self) }.map {
            $0.seconds * sign
        }
        #expect(positions == positions.sorted())
    }

    @Test(arguments: [false, true]) func linesOfOneInstantKeepTheirOrderAcrossBlocks(isReversed: Bool) throws {
        for text in ["a", "b", "c", "d", "e"] {
            try test.write([text])
            if text == "b" || text == "d" { test.reopen() }
        }
        #expect(try test.find { $0.isReversed = isReversed }.joined() == (isReversed ? "edcba" : "abcde"))
    }

    @Test func aSearchOfTheLastHourOrWithALimitDoesNotReadTheRest() throws {
        for hour in 0..<24 { try test.write(Array(repeating: "12345678", count: 100), from: hour * 3_600) }
        #expect(try test.parts { $0.since = Timestamp(seconds: 23 * 3_600) }.searched == 3_100)
        #expect(try test.parts { $0.limit = 10 }.searched == 3_100)
    }

    @Test func textsMatchOnlyWithinWhatTheTaskWrote() throws {
        try test.write(["Größe 0", "a.c", "abc", "GRÖSSE", "größe", ""])
        #expect(try test.find("0") == ["Größe 0"] && test.find(" o ").isEmpty && test.find("a.c") == ["a.c"])
        #expect(try test.find("GRÖ") { $0.ignoresCase = true } == ["Größe 0", "GRÖSSE", "größe"])
        #expect(try test.find("^a.c$|^$") { $0.isRegex = true } == ["a.c", "abc", ""])
        #expect(throws: LogsError.self) { try test.find("(") { $0.isRegex = true } }
    }

    @Test func aLineIsFoundAsItIsShown() throws {
        var buffer = LineBuffer(taskID: "abcdef")
        for line in [
            Array("\u{1B}[1;31mERROR\u{1B}[0m done\r".utf8), Array("a".utf8) + [0xFF] + "z".utf8, [0x1B, 0x5B],
        ] {
            buffer.append(line[...], at: Timestamp(seconds: 1))
        }
        try test.archive.append(buffer, of: TestArchive.owner("web"))
        #expect(try test.find("^ERROR done$|a.z") { $0.isRegex = true } == ["ERROR done", "a\u{FFFD}z"])
        #expect(try test.find { $0.taskID = "abc" }.count == 3 && test.find { $0.taskID = "bc" }.isEmpty)
    }

    /// A line of 25 letters stays below the limit of steps, so that case tests the time limit of a block.
    @Test(arguments: [25, 60]) func anExpressionThatBacktracksIsGivenUpWithAWarning(letters: Int) throws {
        try test.write(Array(repeating: String(repeating: "a", count: letters) + "!b", count: 10_000))
        #expect(
            try test.parts("^(a|aa)+b") { $0.isRegex = true }.parts.last?.warning?.contains("too many steps") == true)
    }

    @Test(arguments: [
        ("level", "error", [0, 1]), ("http.status", "500", [0, 2]), ("ok", "false", [1]), ("http.status", "500.0", [0]),
        ("tags", "b", [2]),
        ("id", "9007199254740992", []),
    ])
    func fieldsMatchMembersOfJSONLines(name: String, value: String, found: [Int]) throws {
        let lines = [
            #"{"level":"error","http":{"status":500},"id":9007199254740993}"#, #" {"ok": false, "level": "error"}"#,
            #"{"level":"info","msg":"error","http.status":"500","tags":["a","b"]}"#, "level=error",
            #"{"level":"error""#,
        ]
        try test.write(lines)
        #expect(try test.find { $0.fields = [name: value] } == found.map { lines[$0] })
    }

    @Test(arguments: [false, true]) func contextComesFromTheSameTaskAlsoAcrossBlocks(isReversed: Bool) throws {
        for (start, lines) in [(0, ["1", "2", "3"]), (3, ["hit", "4", "hit"]), (6, ["5"]), (7, ["6", "7"])] {
            try test.write(lines, from: start)
        }
        try test.write(["other"], from: 4, task: "u")
        let found = try test.find("hit") {
            $0.context = 2
            $0.isReversed = isReversed
        }
        #expect((isReversed ? found.reversed() : found) == ["(2)", "(3)", "hit", "(4)", "hit", "(5)", "(6)"])
    }

    @Test func aHistogramCountsTheHitsOfEachStep() throws {
        try test.write(["x", "x", "y", "x", "y", "y", "x"])
        let parts = try test.parts("x") {
            $0.since = Timestamp(seconds: 0)
            $0.until = Timestamp(seconds: 6)
            $0.steps = 3
        }.parts
        #expect(parts.last?.counts == [2, 1, 1] && parts.allSatisfy(\.lines.isEmpty))
    }
}
