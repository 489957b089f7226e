import Model
import Platform
import Testing

@testable import Agent

struct UsageArchiveTests {
    private var archive = UsageArchive(nodeID: "node")

    /// Records the node, and tasks that have used so many seconds of processor time. A task's service is its ID up to the dot.
    private mutating func record(minute: Int, _ tasks: [String: Double]) {
        var readings = ["node": UsageArchive.Reading(subject: "node", values: [.memoryBytes: 1])]
        for (id, seconds) in tasks {
            readings[id] = .init(
                subject: String(id.cut(byte: ".").before), values: [.nanoCPUs: seconds * 1e9, .memoryBytes: 100])
        }
        archive.add(readings, minute: minute, at: .seconds(minute * 60))
    }

    private func values(_ figure: UsageHistory.Figure, of id: String = "web", from: Int, step: Int = 1, steps: Int)
        -> [Double?]?
    {
        archive.series(for: .init(ids: [id], firstMinute: from, minutesPerStep: step, steps: steps)).first?[figure]
    }

    @Test mutating func countersOfTasksBecomeRatesOfTheirService() {
        record(minute: 10, ["web.1": 500])
        record(minute: 11, ["web.1": 530, "web.2": 900])
        record(minute: 12, ["web.1": 560, "web.2": 960])
        record(minute: 13, ["web.1": 1, "web.2": 960])
        #expect(values(.nanoCPUs, from: 10, steps: 5) == [nil, 0.5e9, 1.5e9, 0, nil])
        #expect(values(.memoryBytes, from: 10, steps: 3) == [100, 200, 200])
        #expect(values(.requests, from: 10, steps: 3) == nil)
    }

    @Test mutating func aTaskCountsOnlyForThePartOfAStepInWhichItWasHere() {
        for minute in 0..<4 { record(minute: minute, minute == 0 ? ["web.1": 0] : [:]) }
        #expect(values(.memoryBytes, from: 0, step: 4, steps: 1) == [25])
    }

    @Test mutating func onlyADayIsKeptAlsoWhenTheClockJumps() {
        for minute in [5_000, 5_001, 6_440] { record(minute: minute, ["web.1": 0]) }
        #expect(values(.memoryBytes, from: 5_000, steps: 3) == [nil, 100, nil])
        for minute in [5_500, 100, 30_000_000] {
            record(minute: minute, ["web.1": 0])
            #expect(values(.memoryBytes, from: minute, steps: 2) == [100, nil])
            #expect(values(.memoryBytes, from: 6_440, steps: 1) == nil)
        }
    }

    @Test mutating func atTheLimitANewServiceReplacesOnlyOneThatHasEnded() {
        var tasks = Dictionary(uniqueKeysWithValues: (1..<UsageArchive.trackLimit).map { ("s\($0).1", 0.0) })
        record(minute: 0, tasks)
        tasks["web.1"] = 0
        record(minute: 1, tasks)
        tasks["s7.1"] = nil
        for minute in 2...3 { record(minute: minute, tasks) }
        #expect(values(.memoryBytes, from: 1, steps: 3) == [nil, nil, 100])
        #expect(values(.memoryBytes, of: "s7", from: 0, steps: 1) == nil)
    }

    @Test(arguments: [(Int.max, 1, 1), (0, Int.max, 2), (0, 1, Int.max), (0, 0, 0), (Int.min, -1, -1)])
    mutating func aQueryBeyondTheLimitsGetsNothing(from: Int, step: Int, steps: Int) {
        record(minute: 0, ["web.1": 0])
        #expect(values(.memoryBytes, from: from, step: step, steps: steps) == nil)
    }
}
