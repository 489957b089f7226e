import Model
import Planning

/// What a service keeps of the token that wrote it. Planners and nodes act later, when the token may be gone.
extension ServiceRules {
    /// The service with its team, and with the limit for its volumes.
    ///
    /// A change by a caller without labels keeps both. Otherwise `service scale` by an administrator would give a team the volume that its
    /// node has refused.
    ///
    /// - Parameters:
    ///   - former: the spec before the change; nil for a new service.
    ///   - changesContainers: whether the caller decides what the containers run.
    /// - Throws: `Refusal` for a volume or a priority that the caller may not use.
    func limiting(_ service: Service, after former: ServiceSpec?, changesContainers: Bool) throws -> Service {
        var service = service
        let labels = service.spec.labels
        guard let team = view.policy?.team(writing: .service, with: labels) else {
            guard let keys = service.team?.labels.keys else { return service }
            let kept = (labels ?? [:]).filter { keys.contains($0.key) }
            service.team = kept.isEmpty ? nil : Team(labels: kept)
            if Self.priority(of: service.spec) != Self.priority(of: former) { service.displacesOtherTeams = true }
            return service
        }
        // Waiting tasks are placed in the order of their priorities.
        let usual = PlacementLabels.defaultPriority
        if Self.priority(of: service.spec) > max(usual, Self.priority(of: former)) {
            try view.check(.admin, .service, with: labels, for: "a priority above \(usual)")
        }
        (service.team, service.displacesOtherTeams) = (team, nil)
        // The label of a stack gives tasks the anonymous volumes of earlier ones. More replicas or other nodes mean other volumes too.
        if let volumes = TeamVolumes(view, writing: .service, with: labels),
            changesContainers || service.spec.stack != former?.stack || volumes.hasOnlyOwnVolumes(service)
        {
            service.volumeLimit = try volumes.limit(for: service)
        }
        return service
    }

    private static func priority(of spec: ServiceSpec?) -> Int {
        spec?.labels?[PlacementLabels.priority].flatMap { Int($0) } ?? PlacementLabels.defaultPriority
    }
}
