import Access
import Backups
import Compose
import ControlAPI
import DataPlanning
import HTTP
import Model
import Planning
import Platform
import RouteLabels
import Stacks
import Store

/// Plans the refresh of a staging stack, so that a refresh which cannot work deletes nothing.
enum StagingRoutes {
    static func register(in leader: inout LeaderRoutes) {
        let rights = RouteRights.write(.service, .byLabels, reach: .never).unaudited
        leader.post("/cluster/stacks/{name}/refresh/plan", rights) { api, request in
            let release = try await request.decode(ReleaseSpec.self, upTo: ReleaseSpec.Limits.requestBytes)
            try await ReleaseWriter.answering { try release.validate(as: try request.capture("name")) }
            var trial = Transaction(api.snapshot, at: api.now())
            return try .json(plan(release.stack, in: &trial) { try AccessView($0, for: request) })
        }
    }

    /// - Parameters:
    ///   - stack: as it will be after the refresh.
    ///   - trial: is not committed.
    static func plan(_ stack: Stack, in trial: inout Transaction, viewOf: (Snapshot) throws -> AccessView) throws
        -> RefreshPlan
    {
        let view = try viewOf(trial.snapshot)
        try view.checkOwner(of: stack.name)
        guard var staging = trial.get(StackSettings.self, stack.name)?.staging else {
            throw Refusal(.invalid, "\(stack.name) is not a staging stack")
        }
        try view.checkRight(toDataOf: staging.production)
        staging.hasData = true
        // The services are created again, so the caller must be able to read the secrets of their routes.
        let created = Set(stack.files.filter { !$0.isExternal }.map(\.spec.name))
        for name in Set(stack.services.flatMap { RouteLabels.files(.secret, in: $0.spec.labels) }).subtracting(created)
        {
            _ = try view.find(Secret.self, name)
        }
        for service in stack.services { try StagingRules.checkRoutes(of: service.spec, staging, view.snapshot) }
        for service in view.snapshot.services(of: stack.name) { trial.delete(Service.self, service.id) }
        for volume in view.snapshot.all(ClusterVolume.self, where: { $0.volume.labels?[StackLabel.name] == stack.name })
        {
            trial.delete(ClusterVolume.self, volume.id)
        }
        let plan = try PreviewCopyPlan(
            of: stack, from: staging.production, OperationRules(view: try viewOf(trial.snapshot), now: trial.now))
        let waits = plan.steps.compactMap { step in if case .wait(let reason) = step { reason } else { nil } }
        return RefreshPlan(lines: plan.lines, warnings: plan.warnings + waits)
    }
}
