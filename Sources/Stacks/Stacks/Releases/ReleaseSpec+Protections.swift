import APIClient
import Compose
package import Model
import Platform
package import RouteLabels

/// The protections of routes that a release has, beyond those of its definition.
extension ReleaseSpec {
    /// Keeps the stricter protections that nobody has taken out of the definition. A weaker one stays only in an edit.
    ///
    /// - Parameter former: the definition in force. Without one, the files are all that counts.
    package mutating func keepProtections(of present: [Service], since former: ReleaseSpec?) {
        let isUpgrade = template != nil && !isEdit
        if keepsChanges != true || isUpgrade { restoreDefinedProtections(beside: present) }
        if let former { keepStricterProtections(of: present, since: former) }
    }

    /// Applies `keepProtections` to a release from a client, which does not say whether it is an edit or an upgrade.
    package mutating func enforceProtections(of present: [Service], since former: ReleaseSpec) {
        if keepsChanges != true { restoreDefinedProtections(beside: present) }
        keepStricterProtections(of: present, since: former)
    }

    /// Keeps all protections that are stricter than those of the release to which a rollback returns.
    ///
    /// - Parameters:
    ///   - isAutomatic: whether the rollback follows a failure. It then opens no port beside a protected route.
    ///   - failed: the release that has failed. An edit is undone exactly, with the protections that it has added.
    package mutating func keepAllProtections(
        of present: [Service], isAutomatic: Bool, undoing failed: ReleaseSpec? = nil
    ) {
        if let failed, failed.keepsChanges == true {
            keepStricterProtections(of: present, since: failed)
            return keepPortsClosed(in: present)
        }
        restoreDefinedProtections(beside: present)
        let running = RouteProtections(running: present)
        changeServices(beside: present) { specs, others in
            running.keep(in: &specs, beside: others)
            for index in specs.indices where isAutomatic { running.closeNewPorts(of: &specs[index]) }
        }
    }

    /// A sentence for each protection that it keeps, although its definition has a weaker one. An edit keeps all changes by hand, and
    /// names none.
    package var keptProtections: [String] {
        guard defined != nil, keepsChanges != true else { return [] }
        return RouteProtections(of: stack.services.map(\.spec)).differences(from: definedProtections).map(
            Terminal.harmless)
    }

    /// The running services in which withdrawn releases have weakened a protection of this one, or have published a port beside it.
    /// They have that protection again, and lack that port.
    package func closingRoutes(openedBy withdrawn: [ReleaseSpec], in present: [Service]) -> [Service] {
        var specs = present.map(\.spec)
        let protections = definedProtections
        for cause in withdrawn { protections.restore(in: &specs, changedBy: cause.definedProtections) }
        return zip(present, specs).compactMap { service, spec in
            // Traefik's labels of a service replace those of its containers, and changing them replaces no task.
            let former = service.spec.taskTemplate.containerSpec?.labels
            let moved = (spec.taskTemplate.containerSpec?.labels ?? [:]).filter { former?[$0.key] != $0.value }
            var closed = service
            closed.spec.labels = moved.isEmpty ? spec.labels : (spec.labels ?? [:]).merging(moved) { $1 }
            let added = Set(withdrawn.flatMap { $0.publicPorts(of: spec.name) }).subtracting(publicPorts(of: spec.name))
            protections.close(targetPorts: added, of: &closed.spec)
            return closed.spec == service.spec ? nil : closed
        }
    }

    /// The running services that the release neither changes nor removes.
    func untouched(among present: [Service]) -> [ServiceSpec] {
        let written = Set(stack.services.map(\.name))
        return present.filter { spared.contains($0.name ?? "") || !prunes && !written.contains($0.name ?? "") }.map(
            \.spec)
    }

    /// The services as the source, the override and the variables define them, in their order.
    package var definedServices: [ServiceSpec] { stack.services.map { defined?[$0.name] ?? $0.spec } }

    private var definedProtections: RouteProtections { RouteProtections(of: definedServices) }

    /// The containers' ports that the definition publishes for a service, except on 127.0.0.1.
    private func publicPorts(of name: String?) -> Set<UInt32> {
        guard let service = stack.services.first(where: { $0.name == name }) else { return [] }
        var spec = defined?[service.name] ?? service.spec
        let ports = (spec.endpointSpec?.ports ?? []) + service.portRanges.map(\.port)
        spec.endpointSpec?.ports = ports
        return spec.publicTargetPorts
    }

    /// A client may send weaker protections, and a rollback may return to an edit that has kept one.
    private mutating func restoreDefinedProtections(beside present: [Service]) {
        guard defined != nil else { return }
        let protections = definedProtections
        changeServices(beside: present) { protections.restore(in: &$0, beside: $1) }
    }

    private mutating func keepStricterProtections(of present: [Service], since former: ReleaseSpec) {
        let (running, definitions) = (
            RouteProtections(running: present), (former.definedProtections, definedProtections)
        )
        let overridden = override?.labelNames ?? [:]
        changeServices(beside: present) { specs, others in
            running.keep(in: &specs, beside: others, definitions: definitions)
            running.keep(overridden: overridden, of: definitions.0, in: &specs, beside: others)
        }
    }

    /// The services from before an edit may have ports that a replaced release had opened, and that are closed by now.
    private mutating func keepPortsClosed(in present: [Service]) {
        let (definition, protections, running) = (self, definedProtections, present.byName)
        changeServices(beside: present) { specs, _ in
            for (index, spec) in specs.enumerated() {
                let allowed = definition.publicPorts(of: spec.name).union(
                    running[spec.name ?? ""]?.spec.publicTargetPorts ?? [])
                protections.close(targetPorts: spec.publicTargetPorts.subtracting(allowed), of: &specs[index])
            }
        }
    }

    private mutating func changeServices(
        beside present: [Service], _ change: (_ written: inout [ServiceSpec], _ untouched: [ServiceSpec]) -> Void
    ) {
        var specs = stack.services.filter { !spared.contains($0.name) }.map(\.spec)
        let before = specs
        change(&specs, untouched(among: present))
        for (spec, former) in zip(specs, before) where spec != former { replace(spec) }
    }
}

extension RouteProtections {
    /// The proxy gives a route that two services have to the younger one.
    package init(running services: [Service], readsTraefikLabels: Bool = true) {
        self.init(
            of: services.sorted { ($0.createdAt, $0.id) > ($1.createdAt, $1.id) }.map(\.spec),
            readsTraefikLabels: readsTraefikLabels)
    }
}
