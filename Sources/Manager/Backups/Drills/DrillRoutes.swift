import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/drills` and `/cluster/stack-copies`. Docker has no such routes.
enum DrillRoutes {
    static func register(in leader: inout LeaderRoutes) {
        let write = RouteRights.write(.volume, .byLabels, reach: .never)
        leader.get("/cluster/drills", .read(.volume, .byLabels)) { api, request in
            let view = try api.view(for: request)
            let shown = view.snapshot.drills.filter {
                view.policy?.allows(.read, .volume) != false || view.showsServices(of: $0.stack)
            }
            return try .json(shown.map(DrillSummary.init))
        }
        leader.post("/cluster/drills", write) { api, request in
            let body = try await request.decode(DrillRequest.self)
            try checkRight(toDrillsOf: body.stack, try api.view(for: request))
            let drills = try await api.update { try DrillRules.begin(body, in: &$0, newID: newID) }
            return try answer(drills)
        }
        leader.delete("/cluster/drills/{id}", write) { api, request in
            let id = try request.capture("id")
            try checkRight(toDrillsOf: api.snapshot.get(Drill.self, id)?.stack, try api.view(for: request))
            try await api.update { try DrillRules.cancel(id, in: &$0) }
            return HTTPResponse(.noContent)
        }
        leader.post("/cluster/stack-copies", .write(.service, .byLabels, reach: .possible)) { api, request in
            let body = try await request.decode(DrillRequest.self)
            let drill = try await api.update { transaction in
                let view = try AccessView(transaction.snapshot, for: request)
                let isAdministrator = view.policy?.allows(.admin, .service) ?? true
                if !isAdministrator { try checkRight(toCopy: body, view) }
                let drill = try DrillRules.beginCopy(body, id: newID(), in: &transaction, features: api.features())
                guard !isAdministrator else { return drill }
                let team = transaction.get(StackSettings.self, drill.stack)?.owner?.team
                try transaction.setOwner(of: drill.copyName, to: StackSettings.Owner(team: team, original: drill.stack))
                return drill
            }
            return try answer([drill])
        }
    }

    private static func checkRight(toDrillsOf stack: String?, _ view: AccessView) throws(Refusal) {
        if view.policy?.allows(.write, .volume) == false { try view.checkRight(toBackupsOf: stack) }
    }

    /// The new stack has the data and the secrets of the old one. So it belongs to that stack, and the caller must have access to both.
    private static func checkRight(toCopy request: DrillRequest, _ view: AccessView) throws {
        guard let stack = request.stack, let name = request.name else { return }
        try view.checkRight(toBackupsOf: stack)
        try view.checkName(name, forChildOf: stack)
        try view.checkRight(toDataOf: stack)
        for service in view.snapshot.services(of: stack) {
            try view.check(.write, service)
            try ServiceReach(view: view, isStored: true).check(service.spec)
        }
    }

    private static func newID() -> String { Identifier.randomHex(bytes: DrillName.idBytes) }

    private static func answer(_ drills: [Drill]) throws -> HTTPResponse {
        var response = try HTTPResponse.json(drills.map(DrillSummary.init), status: .created)
        response.headers[RouteRights.auditedObjectHeader] = drills.prefix(10).map { drill in
            drill.stack + (drill.keptName.map { " as \($0)" } ?? "")
        }.joined(separator: ", ")
        return response
    }
}
