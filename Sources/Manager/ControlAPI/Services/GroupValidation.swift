import Balancing
import Model
import Planning
import Store

/// Whether a service can belong to another one, as its labels say. What it shares with the tasks of that one it cannot have of its own.
struct GroupValidation: Sendable {
    private let view: AccessView

    init(_ view: AccessView) { self.view = view }

    /// The spec as it is kept.
    ///
    /// - Throws: `Refusal` that names the label and the setting.
    func checked(_ given: ServiceSpec, serviceID: String) throws -> ServiceSpec {
        guard let member = given.group else {
            for label in [Label.initOrder.name, Label.initOnce.name] where given.labels?[label] != nil {
                throw Refusal(.invalid, "the label \(label) needs the label \(Label.initOf)")
            }
            return given
        }
        var spec = given
        try checkLabels(spec.labels ?? [:])
        dropDefaultNetwork(of: &spec)
        let refuse = { (why: String) in
            Refusal(.invalid, "the label \(member.label)=\(member.service.prefix(100)): \(why)")
        }
        for (isSaid, why) in objections(to: spec, member.service.prefix(100)) where isSaid { throw refuse(why) }
        let main = try main(of: member, spec, serviceID, refuse)
        let present = view.snapshot.get(Service.self, serviceID)?.spec.mode
        let others = member.role == .beside ? [main?.spec.mode, present].compactMap(\.self) : []
        guard ([.replicated(1)] + others).contains(spec.mode ?? .replicated(1)) else {
            throw refuse("the number of tasks follows \(member.service). Leave out mode and replicas")
        }
        if member.role == .beside, let mode = main?.spec.mode, main?.spec.isJob == false { spec.mode = mode }
        return spec
    }

    private func checkLabels(_ labels: [String: String]) throws {
        guard labels[Label.group.name] == nil || labels[Label.initOf.name] == nil else {
            throw Refusal(
                .invalid, "the labels \(Label.group) and \(Label.initOf) cannot be used together"
            )
        }
    }

    /// `docker stack deploy` gives it to each service for which the file names no network.
    private func dropDefaultNetwork(of spec: inout ServiceSpec) {
        guard let stack = spec.stack, spec.attachedNetworks.count == 1,
            let network = view.snapshot.get(Network.self, spec.attachedNetworks[0].target),
            network.networkName == "\(stack)_default"
        else { return }
        (spec.networks, spec.taskTemplate.networks) = (nil, nil)
    }

    private func objections(to spec: ServiceSpec, _ main: Substring) -> [(Bool, String)] {
        let container = spec.taskTemplate.containerSpec
        let placement = spec.taskTemplate.placement
        let isPlaced =
            placement?.constraints?.isEmpty == false || placement?.preferences?.isEmpty == false
            || placement?.maxReplicas ?? 0 > 0
        return [
            (!spec.attachedNetworks.isEmpty, "the service has the networks of \(main). Leave out its own"),
            (spec.endpointSpec?.ports?.isEmpty == false, "publish the ports at \(main)"),
            (isPlaced, "the service runs where \(main) runs. Leave out its placement"),
            (spec.isScaled, "the number of tasks follows \(main). Set the labels \(Label.scalePrefix)* there"),
            (container?.hostname?.isEmpty == false, "the service has the host name of \(main). Leave out its own"),
            (
                container?.dnsConfig?.nameservers?.isEmpty == false || container?.hosts?.isEmpty == false,
                "the service has the name servers and host entries of \(main). Leave out its own"
            ),
        ]
    }

    /// The main service; nil if it is still to come.
    private func main(
        of member: GroupLabels, _ spec: ServiceSpec, _ serviceID: String, _ refuse: (String) -> Refusal
    ) throws -> Service? {
        let name = member.service
        try ServiceValidation.checkServiceName(name)
        let found = member.mainNames(spec.labels).lazy
            .compactMap { view.snapshot.named(Service.self, $0).first(where: view.shows) }.first
        // A team's member joins only a service of that team (`ServiceGroups`), so it cannot claim a name that others take.
        guard let found else { return nil }
        guard found.id != serviceID else { throw refuse("a service cannot belong to itself") }
        if let other = found.spec.group {
            throw refuse("\(name) itself belongs to \(other.service). Name that one")
        }
        // In its network namespace, its traffic can be read.
        if !view.isWhole { _ = try view.find(Service.self, found.id, for: .write) }
        if let team = view.policy?.team(writing: .service, with: spec.labels), !team.labels.isEmpty,
            !team.owns(found.spec.labels)
        {
            throw refuse("\(name) lacks the label \(team). Give both services the same one")
        }
        return found
    }
}
