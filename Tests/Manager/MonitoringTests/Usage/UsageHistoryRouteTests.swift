import HTTP
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport
@testable import Monitoring

@Suite(.timeLimit(.minutes(15))) struct UsageHistoryRouteTests {
    @Test(arguments: [(60, 60, 1), (3_600, 60, 60), (21_600, 120, 180), (86_400, 300, 288), (604_800, 3_600, 168)])
    func theLastStepHasTheLastWholeMinute(seconds: Int, stepSeconds: Int, steps: Int) throws {
        let query = try UsageHistoryRoute.query(["web"], seconds: seconds, at: start + .seconds(10))
        let history = UsageHistory(for: query)
        #expect(history.stepSeconds == stepSeconds && query.steps == steps)
        #expect(history.start + .seconds(stepSeconds * steps) == start)
    }

    @Test(arguments: [(1, 1), (3, 5), (20, 60)]) func anHourOfAnEarlierDayHasTheStepsThatAreStillKept(
        daysAgo: Int, minutes: Int
    ) throws {
        let query = try UsageHistoryRoute.query(
            ["web"], seconds: 3_600, until: start + .seconds(-86_400 * daysAgo), at: start)
        #expect(query.minutesPerStep == minutes && query.steps == 60 / minutes)
        #expect(query.firstMinute + 60 == Int(start.seconds) / 60 - 1_440 * daysAgo)
    }

    @Test func percentilesComeFromTheRequestsOfAllNodes() {
        var history = UsageHistory(for: .init(ids: ["web"], firstMinute: 0, minutesPerStep: 1, steps: 2))
        for (requests, milliseconds) in [(98, 10), (2, 2_000)] {
            var (series, counts) = (UsageHistory.Series(id: "web"), DurationCounts())
            for _ in 0..<requests { counts.count(milliseconds: Int64(milliseconds)) }
            series.durations = [counts, nil]
            history.add([series], steps: 2)
        }
        history.computePercentiles()
        #expect(history.series[0][.duration95] == [9.9, nil] && history.series[0][.duration99] == [1_750, nil])
        #expect(history.series[0].durations == nil)
    }

    @Test func thePartsOfNodesAreAddedAndGapsStayGaps() throws {
        var history = UsageHistory(for: .init(ids: ["web"], firstMinute: 0, minutesPerStep: 1, steps: 3))
        for values in ["1, null, 2", "0.5, null, 1e308", "7"] {
            let text = #"[{"ID": "web", "Requests": [\#(values)]}, {"ID": "other", "Errors": [1, 1, 1]}]"#
            history.add(try HTTPJSON.decode([UsageHistory.Series].self, from: Array(text.utf8)), steps: 3)
        }
        #expect(history.series.map { $0[.requests] } == [[1.5, nil, 2]] && history.series[0][.errors] == nil)
    }

    @Test func aTokenGetsOnlyItsOwnServicesAndSilentNodesAreCounted() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNode("n1")
            _ = try await api.create("own", more: #","Labels":{"team":"a"}"#)
            _ = try await api.create("other")
            let policy = AccessPolicy(rules: [.init(kind: .service, access: .read, labels: ["team=a"])])
            try await api.cluster.write {
                try $0.put(AccessToken(id: "t", createdAt: start, name: "t", hash: "", policy: policy))
            }
            func ask(_ name: String) async throws -> TestAPI.Answer {
                try await api.call(.get, "/cluster/usage/history", query: [("of", "services"), ("id", name)], as: "t")
            }
            #expect(try await ask("own").decode(UsageHistory.self).missingNodes == 1)
            #expect(try await ask("other").status == 404)
        }
    }
}
