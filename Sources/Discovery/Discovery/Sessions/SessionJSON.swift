import Platform

/// Sessions as Consul's JSON.
enum SessionJSON {
    static func list(_ sessions: [KeySession]) -> [UInt8] {
        Array(("[" + sessions.map(text).joined(separator: ",") + "]").utf8)
    }

    static func text(_ session: KeySession) -> String {
        let checks = "[" + session.checks.map(JSON.quoted).joined(separator: ",") + "]"
        return "{\"ID\":\(JSON.quoted(session.id)),\"Name\":\(JSON.quoted(session.name))"
            + ",\"Node\":\(JSON.quoted(session.node)),\"LockDelay\":\(session.lockDelay.nanoseconds)"
            + ",\"Behavior\":\"\(session.behavior.text)\",\"TTL\":\(JSON.quoted(session.ttlText))"
            + ",\"Checks\":\(checks),\"NodeChecks\":\(checks),\"ServiceChecks\":\(serviceChecks(session))"
            + ",\"CreateIndex\":\(session.create),\"ModifyIndex\":\(session.modify)}"
    }

    /// The JSON for the leader, with the node that the client asked.
    static func request(_ session: KeySession) -> [UInt8] {
        let checks = "[" + session.checks.map(JSON.quoted).joined(separator: ",") + "]"
        return Array(
            ("{\"Name\":\(JSON.quoted(session.name)),\"Node\":\(JSON.quoted(session.node))"
                + ",\"LockDelay\":\"\(session.lockDelay.nanoseconds)ns\",\"Behavior\":\"\(session.behavior.text)\""
                + ",\"TTL\":\(JSON.quoted(session.ttlText)),\"NodeChecks\":\(checks)"
                + ",\"ServiceChecks\":\(serviceChecks(session))}").utf8)
    }

    private static func serviceChecks(_ session: KeySession) -> String {
        if session.serviceChecks.isEmpty { return "null" }
        let checks = session.serviceChecks.map { "{\"ID\":\(JSON.quoted($0)),\"Namespace\":\"\"}" }
        return "[" + checks.joined(separator: ",") + "]"
    }
}
