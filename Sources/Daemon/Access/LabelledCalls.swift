import HTTP

/// The calls whose routes hold a token to the labels that its policy names (`Manager`'s `AccessView`). A rule with labels allows no
/// other: what comes later is refused until it is in this list.
enum LabelledCalls {
    /// Of tasks' containers, which have the labels of the service.
    private static let containers = ["json", "logs", "top", "stats", "changes", "archive", "export", "attach/ws"].map {
        CallPattern("containers/*/\($0)")
    }

    private static let patterns: [(HTTPMethod, [CallPattern])] = [
        (
            .get,
            [
                "services", "services/*", "services/*/logs", "tasks", "tasks/*", "tasks/*/logs", "nodes", "nodes/*",
                "networks", "networks/*", "secrets", "secrets/*", "configs", "configs/*",
                "cluster/services/*/versions", "cluster/jobs", "cluster/jobs/*", "cluster/usage",
            ].map(CallPattern.init) + containers + [CallPattern("exec/*/json")]
        ),
        (.head, [CallPattern("containers/*/archive")]),
        (.put, [CallPattern("containers/*/archive")]),
        (
            .post,
            [
                "services/create", "services/*/update", "cluster/services/plan", "cluster/services/*/rollback",
                "cluster/services/check", "cluster/services/plans",
                "cluster/services/*/promote", "cluster/jobs/*/runs", "nodes/*/update", "networks/create",
                "secrets/create",
                "secrets/*/update", "configs/create", "configs/*/update",
                "containers/*/attach", "containers/*/exec", "containers/*/resize", "containers/*/kill",
                "containers/*/stop", "containers/*/restart", "containers/*/pause", "containers/*/unpause",
                "containers/*/wait", "exec/*/start", "exec/*/resize",
            ].map(CallPattern.init)
        ),
        (
            .delete,
            ["services/*", "cluster/jobs/*/runs/*", "nodes/*", "networks/*", "secrets/*", "configs/*"].map(
                CallPattern.init)
        ),
    ]

    static func contain(_ method: HTTPMethod, _ path: String) -> Bool {
        let segments = CallPattern.segments(path)
        return patterns.contains { $0.0 == method && $0.1.contains { $0.matches(segments) } }
    }
}
