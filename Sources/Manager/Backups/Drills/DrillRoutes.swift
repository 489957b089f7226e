import Access
import ControlAPI
import HTTP
import Model
import Platform
import Store

/// `/cluster/drills` and `/cluster/stack-copies`. Docker has no such routes.
enum DrillRoutes {
    static func register(in leader: inout LeaderRoutes) {
        let write = RouteRights.write(.volume, .all, reach: .never)
        leader.get("/cluster/drills", .read(.volume, .all)) { api, _ in
            try checkLevel(api)
            return try .json(api.snapshot.drills.map(DrillSummary.init))
        }
        leader.post("/cluster/drills", write) { api, request in
            try checkLevel(api)
            let body = try await request.decode(DrillRequest.self)
            let drills = try await api.update { try DrillRules.begin(body, in: &$0, newID: newID) }
            return try answer(drills)
        }
        leader.delete("/cluster/drills/{id}", write) { api, request in
            let id = try request.capture("id")
            try await api.update { try DrillRules.cancel(id, in: &$0) }
            return HTTPResponse(.noContent)
        }
        // The new stack has the data and the secrets of the old one, and folders of nodes, under labels that other tokens may match.
        leader.post("/cluster/stack-copies", .admin(.service, .all)) { api, request in
            try checkLevel(api)
            let body = try await request.decode(DrillRequest.self)
            let drill = try await api.update {
                try DrillRules.beginCopy(body, id: newID(), in: &$0, features: api.features())
            }
            return try answer([drill])
        }
    }

    /// The value of `BackupSettings.hasWeeklyDrills` after a change. New settings have them, and earlier ones keep what they have.
    static func setting(_ changes: BackupSettings, after former: BackupSettings?, _ api: ClusterAPI) throws -> Bool? {
        guard let wanted = changes.hasWeeklyDrills else {
            guard let former else { return api.proposer.reaches(level: CommandLevel.folders) ? true : nil }
            return former.hasWeeklyDrills
        }
        try checkLevel(api)
        return wanted
    }

    private static func newID() -> String { Identifier.randomHex(bytes: DrillName.idBytes) }

    private static func answer(_ drills: [Drill]) throws -> HTTPResponse {
        var response = try HTTPResponse.json(drills.map(DrillSummary.init), status: .created)
        response.headers[RouteRights.auditedObjectHeader] = drills.prefix(10).map { drill in
            drill.stack + (drill.keptName.map { " as \($0)" } ?? "")
        }.joined(separator: ", ")
        return response
    }

    private static func checkLevel(_ api: ClusterAPI) throws(HTTPError) {
        guard !api.proposer.reaches(level: CommandLevel.folders) else { return }
        throw HTTPError(.notImplemented, "not all managers can run drills yet. Upgrade all managers first")
    }
}
