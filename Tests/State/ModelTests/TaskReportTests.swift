import Model
import Platform
import Testing

struct TaskReportTests {
    private static let full = """
        {"note":"standby","problems":[{"id":"lag","text":"it lags","critical":true}],\
        "archive":{"target":"s3://b","since":"2026-01-01T00:00:00Z","until":"2026-01-02T00:00:00Z","max_age":60},\
        "drill":{"time":"2026-01-01T12:00:00+01:00","passed":true}}
        """
    /// 2026-01-02T00:00:00Z.
    private let now = Timestamp(seconds: 1_767_312_000)

    @Test func allFieldsAreParsed() throws {
        let report = try TaskReport(line: Self.full, at: now)
        #expect(TaskReportSummary(id: "t", .success(report)).text == "it lags; standby")
        #expect(report.problems?.first?.critical == true)
        #expect(report.archive?.until == now)
        #expect(report.archive?.maxAge == .seconds(60))
        #expect(report.drill?.passed == true)
    }

    @Test(arguments: [
        "", "ok", "[]", #"{"note":"cut"#, #"{"problem":[]}"#, #"{"note":1}"#, #"{"problems":[{"id":"a"}]}"#,
        #"{"archive":{"until":"2026-01-01T00:00:00Z"}}"#, #"{"archive":{"target":"t","until":"yesterday"}}"#,
        #"{"archive":{"target":"t","until":"2026-01-02T00:01:01Z"}}"#, #"{"archive":{"target":"t","max_age":999999}}"#,
        #"{"drill":{"time":"2026-01-01T00:00:00Z"}}"#,
    ])
    func invalidReportsAreRefused(line: String) {
        #expect(throws: TaskReport.Failure.self) { try TaskReport(line: line, at: now) }
    }

    @Test func textsAreLimitedAndLoseControlCharacters() throws {
        let line = { (count: Int) in #"{"note":"\u001b[2J\n"# + String(repeating: "x", count: count) + #""}"# }
        #expect(try TaskReport(line: line(200), at: now).note == " [2J " + String(repeating: "x", count: 75))
        #expect(throws: TaskReport.Failure.self) { try TaskReport(line: line(4_096), at: now) }
    }

    @Test func corruptReportsAreRefusedOrPrintable() {
        var (seed, refused): (UInt64, Int) = (96, 0)
        for _ in 0..<2_000 {
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            var bytes = Array(Self.full.utf8)
            bytes[Int(seed >> 40) % bytes.count] = UInt8(truncatingIfNeeded: seed >> 24)
            let text: String
            do {
                let report = try TaskReport(line: String(decoding: bytes, as: UTF8.self), at: now)
                text = TaskReportSummary(id: "t", .success(report)).text + (report.archive?.target ?? "")
            } catch {
                refused += 1
                text = error.description
            }
            #expect(text == Terminal.harmless(text))
        }
        #expect(refused > 1_000)
    }

    @Test func aReportCommandDoesNotDecideOnTraffic() throws {
        var spec = TaskSpec(containerSpec: nil)
        spec.checks = try TaskChecks(labels: ["martlet.report": "state", "martlet.report.interval": "1s"])
        #expect(spec.checks?.report?.command == ["/bin/sh", "-c", "state"])
        #expect(spec.checks?.report?.interval == 1_000_000_000)
        #expect(!spec.hasTrafficChecks)
    }
}
