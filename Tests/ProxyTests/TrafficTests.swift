import Model
import Platform
import TestSupport
import Testing

@testable import Proxy

@Suite struct TrafficTests {
    private static let logLine = "1700000000.042 b0:s1:web 2.t1.80 200 512 7 192.0.2.9 GET /a shop.test"

    /// A line of `show stat` for the backend `b0`.
    private static func statistics(_ name: String, requests: Int, errors: Int, resets: Int = 0) -> String {
        var fields = ["b0", name] + [String](repeating: "", count: 70)
        (fields[4], fields[7], fields[43], fields[60]) = ("1", "\(requests)", "\(errors)", "12")
        (fields[11], fields[14]) = ("\(resets)", "\(min(resets, 1))")
        return fields.joined(separator: ",") + "\n"
    }

    @Test func logLineNamesServiceAndTask() throws {
        let record = try #require(AccessLog.record(Self.logLine))
        #expect(record.time == Timestamp(seconds: 1_700_000_000, nanoseconds: 42_000_000))
        #expect([record.serviceID, record.task, record.client] == ["s1", "web.2.t1", "192.0.2.9"])
        #expect([record.method, record.host, record.path] == ["GET", "shop.test", "/a"])
        #expect(record.status == 200 && record.bytes == 512 && record.milliseconds == 7)
        #expect(AccessLog.record("[WARNING] Proxy b0 stopped (cumulated conns: FE: 0, BE: 0).") == nil)
    }

    @Test func aRequestThatWasResetIsAnError() throws {
        let record = try #require(AccessLog.record(Self.logLine.replacing(" 200 ", with: " -1/PD ")))
        #expect(record.status == 502 && record.cause?.hasSuffix("was reset") == true)
        #expect(AccessLog.record(Self.logLine.replacing(" 200 ", with: " -1/CD "))?.status == nil)
        let text = ["1.t1.80", "BACKEND"].map { Self.statistics($0, requests: 9, errors: 1, resets: 3) }.joined()
        #expect(StatisticsRow.read(text).map(\.errors) == [4, 4])
    }

    @Test func countersAddUpAcrossAReload() {
        var (table, meter) = (ProxyTable(), TrafficMeter(at: .zero))
        table.set("a.test", tasks: ["t1"])
        table.routes["a.test"]?.isWatched = true
        for (worker, requests, errors) in [(10, 5, 1), (10, 8, 1), (11, 2, 2)] {
            let text = ["1.t1.80", "BACKEND"].map { Self.statistics($0, requests: requests, errors: errors) }.joined()
            meter.add(StatisticsRow.read(text), of: Int32(worker), ProxyLayout(table, hasIPv6: false))
        }
        let (report, count) = (
            meter.report(at: .seconds(4)), TrafficReport.Count(requests: 10, errors: 3, milliseconds: 12)
        )
        #expect(report?.seconds == 4 && report?.routes == ["a.test": count] && report?.tasks == ["t1": count])
        // One empty report says that the requests have ended.
        #expect(meter.report(at: .seconds(5))?.routes == [:])
        #expect(meter.report(at: .seconds(6)) == nil)
    }

    @Test func damagedLinesAreSkippedOrGiveNoNegativeCounts() async throws {
        let corpus = [Self.logLine, Self.statistics("1.t1.80", requests: 5, errors: 1)]
        let spice = [" ", ",", ".", ":", "-1", "9223372036854775807", "\n"]
        let mutator = Mutator(corpus.map { Array($0.utf8) }, spice: spice.map { Array($0.utf8) }, seed: 30)
        try await mutator.feed { bytes, _ in
            let record = AccessLog.record(String(decoding: bytes, as: UTF8.self))
            #expect(record?.status ?? 1 > 0)
            return record != nil
        }
        try await mutator.feed { bytes, _ in
            let rows = StatisticsRow.read(String(decoding: bytes, as: UTF8.self))
            #expect(rows.allSatisfy { $0.requests > 0 && $0.running >= 0 })
            return !rows.isEmpty
        }
    }
}
