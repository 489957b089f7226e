import Foundation
import Model
import Testing

struct UsageReportTests {
    /// Read by managers of other versions.
    @Test func theFormStays() throws {
        let report = UsageReport(
            isWhole: true, node: NodeUsage(milliCPUs: 1500, memory: 7),
            tasks: ["a": TaskUsage(milliCPUs: 3, memory: 9), "b": TaskUsage(milliCPUs: 4, memory: 8, metric: 1.5)],
            removed: ["c"])
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let text = String(decoding: try encoder.encode(report), as: UTF8.self)
        #expect(
            text
                == #"{"c":[3,4],"gone":["c"],"m":[9,8],"node":{"c":1500,"m":7},"t":["a","b"],"whole":true,"x":{"b":1.5}}"#
        )
        let back = try JSONDecoder().decode(UsageReport.self, from: Data(text.utf8))
        #expect(back == report && back.figures.map(\.usage.metric) == [nil, 1.5])
    }

    @Test func listsOfDifferentLengthsAreCut() throws {
        let text = #"{"whole":false,"t":["a","b"],"c":[1],"m":[1,2,3]}"#
        let report = try JSONDecoder().decode(UsageReport.self, from: Data(text.utf8))
        #expect(report.figures.map(\.id) == ["a"])
    }
}

struct ScaleMetricTests {
    @Test func pageAndNameAreRead() throws {
        let metric = try ScaleMetric("http://:9100/metrics?a=b#requests_in_flight")
        #expect(metric.port == 9100 && metric.path == "/metrics?a=b" && metric.name == "requests_in_flight")
        #expect(try ScaleMetric("http://:80#x").path == "/")
    }

    @Test(arguments: [
        "", "http://:9100/metrics", "http://host:9100/#x", "https://:9100/#x", "http://:0/#x", "http://:99999/#x",
        "http://:80/#", "http://:80/#a b", "http://:80/ x#y", "http://:80/\r\nHost: a#y", "http://:80/#x{}",
        "http://:80/" + String(repeating: "a", count: 2000) + "#x",
    ]) func othersAreRefused(text: String) { #expect(throws: ScaleMetric.Failure.self) { try ScaleMetric(text) } }
}
