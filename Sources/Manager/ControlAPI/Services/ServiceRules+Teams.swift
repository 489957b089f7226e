import Dispatcher
import Model
import Planning
import Platform
import Store

/// What a service keeps of its owner and of the token that wrote it. Planners and nodes act later, when the token may be gone.
extension ServiceRules {
    /// The service with its team, and with the limits for its priority and its volumes.
    ///
    /// A change by a caller without labels keeps these. Otherwise `service scale` by an administrator would give a team the volume that
    /// its node has refused.
    ///
    /// - Parameters:
    ///   - former: the spec before the change; nil for a new service.
    ///   - changesContainers: whether the caller decides what the containers run.
    /// - Throws: `Refusal` for a stack, a volume or a priority that the caller may not use.
    func limiting(_ service: Service, after former: ServiceSpec?, changesContainers: Bool) throws -> Service {
        var service = service
        let labels = service.spec.labels
        if let stack = service.spec.stack, stack != former?.stack, !view.isWhole,
            !view.snapshot.contains(Service.self, where: { $0.spec.stack == stack && view.allows(.write, $0) })
        {
            try view.checkOwner(of: stack)
        }
        let writer = view.policy?.team(writing: .service, with: labels)
        service.team = try team(of: service, after: former, writer: writer)
        guard let writer else {
            if service.lastTeam ?? service.team != nil, Self.priority(of: service.spec) != Self.priority(of: former) {
                service.displacesOtherTeams = true
            }
            return service
        }
        // Waiting tasks are placed in the order of their priorities.
        let usual = PlacementLabels.defaultPriority
        if Self.priority(of: service.spec) > max(usual, Self.priority(of: former)) {
            try view.check(.admin, .service, with: labels, for: "a priority above \(usual)")
        }
        service.lastTeam = writer == service.team ? nil : writer
        service.displacesOtherTeams = nil
        // The label of a stack gives tasks the anonymous volumes of earlier ones. More replicas or other nodes mean other volumes too.
        if let volumes = TeamVolumes(view, writing: .service, with: labels),
            changesContainers || service.spec.stack != former?.stack || volumes.hasOnlyOwnVolumes(service)
        {
            service.volumeLimit = try volumes.limit(for: service)
        }
        return service
    }

    /// The team whose trust a service has. In a stack, that is the owner's.
    ///
    /// The owner lends no rights. Routes and network policies trust labels and names, so those that somebody with fewer rights writes
    /// count only for the writer's own team. A service without a stack has the team that wrote it last.
    ///
    /// - Parameter writer: nil for a caller who may change all services.
    private func team(of service: Service, after former: ServiceSpec?, writer: Team?) throws(Refusal) -> Team? {
        let labels = service.spec.labels ?? [:]
        let owner = service.spec.stack.flatMap(view.snapshot.owner)
        let owning = owner?.team.flatMap { $0.owns(labels) ? $0 : nil }
        guard let writer else {
            guard let keys = service.team?.labels.keys else { return former == nil ? owning : nil }
            let kept = labels.filter { keys.contains($0.key) }
            return kept.isEmpty ? nil : Team(labels: kept)
        }
        guard let owner, let stack = service.spec.stack else { return writer }
        if service.spec.hasSameClaims(as: former) { return service.team }
        let team =
            owning.flatMap { view.policy?.allows(.write, .service, labels: $0.labels) == true ? $0 : nil } ?? writer
        guard former != nil, team != service.team,
            let lost = ProxyPlan.routesLost(if: service, gets: team, in: view.snapshot).first
        else { return team }
        throw Refusal(
            .forbidden,
            "Permission denied: \(view.caller) cannot change the labels, networks or ports of "
                + "\(service.name ?? ""), because the route \(lost) relies on the permissions of their authors. "
                + "The stack \(stack) belongs to: \(owner)")
    }

    private static func priority(of spec: ServiceSpec?) -> Int {
        spec?.labels?[Label.priority.name].flatMap { Int($0) } ?? PlacementLabels.defaultPriority
    }
}

extension ServiceSpec {
    /// Whether both specs have the same labels, names and ports, which are what other services trust.
    fileprivate func hasSameClaims(as other: ServiceSpec?) -> Bool {
        guard let other else { return false }
        let notes = [StackLabel.image, Label.stopped.name, Label.built.name]
        let labels = [self, other].map { spec in
            [spec.labels, spec.taskTemplate.containerSpec?.labels].map {
                ($0 ?? [:]).filter { !notes.contains($0.key) && !$0.key.hasPrefix(bytes: Label.stackNotes.prefix) }
            }
        }
        return labels[0] == labels[1] && attachedNetworks == other.attachedNetworks
            && endpointSpec?.ports ?? [] == other.endpointSpec?.ports ?? []
    }
}
