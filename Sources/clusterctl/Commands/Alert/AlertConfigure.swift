import APIClient
import HTTP
import Model
import Platform

/// Changes or lists the limits and times of alerts.
enum AlertConfigure: Command {
    static let syntax = Syntax(
        path: ["alert", "configure"], summary: "Change or list the thresholds and durations of alerts",
        positionals: [.init("NAME=VALUE", "A threshold and its new value. An empty value restores the default", .any)],
        notes: [
            "KIND.after is how long a problem must last before it is listed. The value never turns that kind of alert off.",
            "The label martlet.alert.NAME of a service or node overrides the value for that object.",
        ],
        examples: [
            .init("clusterctl alert configure memory-full.used=95% cpu-full.after=never", "Change two thresholds"),
            .init("clusterctl alert configure memory-full.used=", "Restore a default"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let path = ["cluster", "alerts", "limits"]
        var values: [String: String] = [:]
        for word in arguments.positionals {
            guard case (let name, let value?) = word.cut(byte: "=") else {
                throw arguments.usage("'\(word)' is not of the form NAME=VALUE")
            }
            values[String(name)] = String(value)
        }
        if !values.isEmpty { try await session.engine.call(.post, path, json: values) }
        let limits = try await session.engine.fetch([Fetched<AlertLimitSummary>].self, path)
        let rows = limits.filter { values.isEmpty || values[$0.value.name] != nil }.map { row in
            let limit = row.value
            return Listing.Row(
                cells: [limit.name, limit.value, limit.defaultValue, limit.labelOf ?? ""], object: row.raw,
                id: limit.name)
        }
        try session.show(
            Listing(["NAME": "Name", "VALUE": "Value", "DEFAULT": "Default", "LABEL OF": "LabelOf"], rows: rows))
    }
}
