import Access
import ControlAPI
import HTTP
import Model
import Store

/// `/cluster/alerts/limits`: the limits and times of alerts for the whole cluster.
enum AlertLimitRoutes {
    private static let bodyBytes = 64 << 10

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/alerts/limits", .read(.cluster, .all)) { api, _ in try .json(list(api.snapshot)) }
        leader.post("/cluster/alerts/limits", .write(.cluster, .all, reach: .never)) { api, request in
            try await change(request.decode([String: String].self, upTo: bodyBytes), api)
            return try .json(list(api.snapshot))
        }
    }

    private static func list(_ snapshot: Snapshot) -> [AlertLimitSummary] {
        let limits = AlertLimits(snapshot)
        return AlertLimit.all.filter { $0.scope != .services }.map { limit in
            AlertLimitSummary(
                name: limit.name, value: limits.text(limit), defaultValue: limit.defaultValue,
                labelOf: [.settingsAndNodes: "node", .settingsAndServices: "service"][limit.scope])
        }
    }

    /// - Parameter values: an empty one restores the default.
    private static func change(_ values: [String: String], _ api: ClusterAPI) async throws {
        for (name, value) in values.sorted(by: { $0.key < $1.key }) {
            try AlertLimits.check(setting: name, value.isEmpty ? nil : value)
        }
        try await api.update { transaction in
            var settings = transaction.snapshot.alertSettings
            let limits = (settings.limits ?? [:]).merging(values) { $1 }.filter { !$0.value.isEmpty }
            settings.limits = limits.isEmpty ? nil : limits
            if settings != transaction.snapshot.alertSettings { try transaction.put(settings) }
        }
    }
}
