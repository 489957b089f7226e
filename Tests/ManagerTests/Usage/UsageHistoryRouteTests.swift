import HTTP
import Model
import Platform
import Store
import Testing

@testable import Manager

@Suite(.timeLimit(.minutes(15))) struct UsageHistoryRouteTests {
    @Test(arguments: [(60, 60, 1), (3_600, 60, 60), (21_600, 120, 180), (86_400, 300, 288)])
    func theLastStepHasTheLastWholeMinute(seconds: Int, stepSeconds: Int, steps: Int) throws {
        let query = try UsageHistoryRoute.query(["web"], seconds: seconds, at: start + .seconds(10))
        let history = UsageHistory(for: query)
        #expect(history.stepSeconds == stepSeconds && query.steps == steps)
        #expect(history.start + .seconds(stepSeconds * steps) == start)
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
