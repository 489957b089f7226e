import Model
import NetworkPolicy
import Planning
import Platform
import RouteLabels
import Store

/// Refuses the policies of services that would not be enforced as they are written.
struct PolicyValidation {
    let snapshot: Snapshot

    /// - Parameter former: the spec before the change. A service whose policy stays can be changed, whatever else has happened since.
    func check(_ service: Service, after former: ServiceSpec?) throws(Refusal) {
        let (spec, labels) = (service.spec, PolicyLabels(service.spec.labels))
        if let problem = labels.problem { throw Refusal(.invalid, problem) }
        if let former, labels == PolicyLabels(former.labels), spec.attachedNetworks == former.attachedNetworks,
            spec.endpointSpec?.ports == former.endpointSpec?.ports, spec.group == former.group,
            spec.stack == former.stack
        {
            return
        }
        guard let label = spec.labels?.keys.filter(ServiceSpec.isPolicyLabel).min() ?? inheritedLabel(of: spec) else {
            return
        }
        if spec.isOnHostNetwork {
            throw Refusal(
                .invalid, "the label \(label) cannot be enforced on the host's network. Use an overlay network")
        }
        if let group = spec.group, label != Label.denyStack.name {
            throw Refusal(.invalid, "the label \(label) belongs on \(group.service), whose network this service shares")
        }
        try checkStackDenial(of: service)
        try checkClusterDenial(labels)
        if !snapshot.nodesWithoutPolicies.isEmpty {
            try PolicyScope(of: [service], in: snapshot).checkNodes(in: snapshot)
        }
    }

    private func inheritedLabel(of spec: ServiceSpec) -> String? {
        let isDenied =
            spec.stack != nil
            && snapshot.services(with: .networkPolicy).contains {
                $0.spec.stack == spec.stack && $0.spec.deniesForStack && $0.name != spec.name
                    && $0.team?.owns(spec.labels) != false
            }
        return isDenied ? Label.denyStack.name : nil
    }

    private func checkStackDenial(of service: Service) throws(Refusal) {
        guard service.spec.deniesForStack else { return }
        guard let stack = service.spec.stack else {
            throw Refusal(
                .invalid,
                "the label \(Label.denyStack) needs a service in a stack. Use \(PolicyDirection.incoming.label)"
            )
        }
        let open = snapshot.all(Service.self) {
            $0.spec.isOnHostNetwork && $0.spec.stack == stack && $0.id != service.id
                && service.team?.owns($0.spec.labels) != false
        }
        if let name = open.first?.name {
            throw Refusal(
                .invalid,
                "the label \(Label.denyStack) cannot be enforced for \(name), which is on the host's network")
        }
    }

    private func checkClusterDenial(_ labels: PolicyLabels) throws(Refusal) {
        for direction in PolicyDirection.allCases where direction.isDenied(by: snapshot.policySettings.denial) {
            let denial = "the cluster denies unlisted \(direction.rawValue) connections"
            if labels.rules[direction]?.contains(PolicyRule(.any)) == true {
                throw Refusal(.invalid, "the label \(direction.label) cannot allow 'any' without a port: \(denial)")
            }
            if labels.isRecording, labels.rules[direction] != nil || labels.rules.isEmpty {
                throw Refusal(.invalid, "the label \(Label.allowMode) cannot be record: \(denial)")
            }
        }
    }

    /// Warnings about rules that probably deny more than their author means.
    static func warnings(about spec: ServiceSpec) -> [String] {
        let labels = PolicyLabels(spec.labels)
        func peers(_ direction: PolicyDirection) -> [PolicyPeer]? {
            if direction.isDenied(by: labels.stackDenial) { return labels.rules[direction]?.map(\.peer) ?? [] }
            return labels.isRecording ? nil : labels.rules[direction]?.map(\.peer)
        }
        func isOutside(_ peer: PolicyPeer) -> Bool { if case .addresses = peer { true } else { peer == .any } }
        let (name, from, to) = (spec.name ?? "", PolicyDirection.incoming.label, PolicyDirection.outgoing.label)
        var warnings = PolicyDirection.allCases.filter { peers($0)?.contains(.service("all")) == true }.map {
            "'all' in the label \($0.label) means a service. Write 'any' for all peers"
        }
        if let peers = peers(.incoming) {
            if RouteLabels.areIn(spec.labels), !peers.contains(.proxy), !peers.contains(.any) {
                warnings.append("the routes of \(name) will not respond. Add 'proxy' to the label \(from)")
            }
            if spec.endpointSpec?.ports?.isEmpty == false, !peers.contains(where: isOutside) {
                warnings.append(
                    "the published ports of \(name) will not respond. Add addresses, such as 0.0.0.0/0, to the label \(from)"
                )
            }
        }
        guard let peers = peers(.outgoing) else { return warnings }
        if spec.taskTemplate.containerSpec?.dnsConfig?.nameservers?.isEmpty == false, !peers.contains(where: isOutside)
        {
            warnings.append("\(name) will not reach its own name servers. Add their addresses to the label \(to)")
        }
        for case .service(let host) in peers where host.contains(byte: ".") {
            warnings.append(
                "'\(host)' in the label \(to) means a service. For a host outside the cluster, write its addresses")
        }
        return warnings
    }
}
