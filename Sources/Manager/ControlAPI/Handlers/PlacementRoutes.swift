import Access
import Balancing
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Store

/// The routes about placement: `/cluster/explain`, `/cluster/capacity` and `/cluster/rebalance`. Docker has none of them.
struct PlacementRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/explain/{name}", .read(.service, .byLabels)) { api, request in
            let explanation = try PlacementExplanation(try api.view(for: request), try request.capture("name"))
            return try .json(try explanation.report(scalingNotes: api.operations.usage.notes))
        }
        leader.get("/cluster/capacity", .read(.cluster, .all)) { api, request in
            let (snapshot, usage, now, isBrief) = (
                api.snapshot, api.operations.usage, api.now(), request.query.flag("brief")
            )
            let report = try await RehearsalBudget.run { budget in
                let survey = CapacitySurvey(snapshot, UsageSurvey(snapshot, usage), at: now)
                return isBrief ? survey.briefReport { budget.isCancelled } : survey.report { budget.isCancelled }
            }
            return try .json(report)
        }
        leader.get("/cluster/capacity/drain", .read(.cluster, .all)) { api, request in
            let (snapshot, now) = (api.snapshot, api.now())
            let ids = Set(try request.query.values(of: "node").map { try snapshot.findNode($0).id }).sorted()
            let rehearsal = DepartureRehearsal(
                .drain(stopsAll: request.query.flag("stop-all")), of: ids, in: snapshot, at: now)
            let name = ids.map(snapshot.hostname).sorted().joined(separator: ", ")
            return try .json(
                try await RehearsalBudget.run { budget in rehearsal.outcome(named: name) { budget.isCancelled } })
        }
        leader.get("/cluster/rebalance", .read(.cluster, .all)) { api, _ in
            try .json(api.snapshot.get(Rebalance.self, Rebalance.onlyID) ?? Rebalance(createdAt: api.now()))
        }
        leader.get("/cluster/rebalance/plan", .read(.cluster, .all)) { api, _ in
            let (snapshot, usage) = (api.snapshot, api.operations.usage)
            return try .json(
                try await runOnThread(named: "rebalance-plan") {
                    RebalancePlan.moves(snapshot, UsageSurvey(snapshot, usage))
                })
        }
        leader.post("/cluster/rebalance", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).change(try await request.decode(RebalanceRequest.self))
            return HTTPResponse(.ok)
        }
        leader.delete("/cluster/rebalance", .admin(.cluster, .all)) { api, _ in
            try await Self(api: api).stop()
            return HTTPResponse(.ok)
        }
    }

    private func change(_ wish: RebalanceRequest) async throws {
        guard wish.moves?.count ?? 0 <= RebalancePlan.Limits.moves else {
            throw HTTPError(.badRequest, "at most \(RebalancePlan.Limits.moves) tasks can be moved at once")
        }
        try await api.update { transaction in
            var rebalance =
                transaction.get(Rebalance.self, Rebalance.onlyID) ?? Rebalance(createdAt: transaction.now)
            if let isAutomatic = wish.isAutomatic {
                rebalance.isAutomatic = isAutomatic
                rebalance.isChosen = true
            }
            if let moves = wish.moves {
                guard !rebalance.isUnderWay else {
                    throw HTTPError(
                        .conflict, "tasks are being moved already. 'clusterctl rebalance --stop' stops that")
                }
                rebalance.begin(try moves.map { try planned($0, transaction.snapshot) }, at: transaction.now)
            }
            try transaction.put(rebalance)
        }
    }

    /// The move as its beginning: nothing but the task, its new node and the reason is the caller's to say.
    private func planned(_ move: TaskMove, _ snapshot: Snapshot) throws -> TaskMove {
        guard let task = snapshot.get(ClusterTask.self, move.taskID), let nodeID = task.nodeID else {
            throw HTTPError(.notFound, "task \(move.taskID.prefix(60)) not found")
        }
        let target = try snapshot.findNode(move.to)
        return TaskMove(
            taskID: task.id, taskName: task.placeName(in: snapshot), serviceID: task.serviceID, from: nodeID,
            to: target.id, reason: String(move.reason.prefix(200)))
    }

    /// The move under way is still brought to its end.
    private func stop() async throws {
        try await api.update { transaction in
            guard var rebalance = transaction.get(Rebalance.self, Rebalance.onlyID) else { return }
            for index in rebalance.moves.indices where rebalance.moves[index].state == .planned {
                rebalance.moves[index].state = .failed
                rebalance.moves[index].message = "stopped"
            }
            try transaction.put(rebalance)
        }
    }
}
