import APIClient
import Compose
import Model
import Platform
import RouteLabels

/// The differences between a service and its definition: changes by hand, and what a failed release has deployed.
extension ReleaseSpec {
    /// Applies only the difference between the definition in force and this one to the services as they run.
    mutating func keepChanges(since basis: StackBasis, in state: StackState) throws {
        let services = state.services(of: stack.name).filter { !$0.spec.isOneTimeCommand }
        let (present, objects, new) = (services.byName, ObjectNames(state), definedSpecs)
        let known = basis.spec.definedSpecs.merging(formerDefinitions) { $1 }
        let oneTime = OneTimeServices(among: services, tasks: state.tasks)
        let withheld = oneTime.withheld(in: basis)
        // A pushed stack gets its variables by a new build of the commit in force.
        let deploysSource = !isEdit && reason != "env"
        // A stack that is stopped as a whole starts as a whole.
        let isStopped = services.allSatisfy(\.spec.isStopped)
        // Absent services were removed by hand, or a failed release has not reached them.
        spared = known.keys.filter { present[$0] == nil }
        let adopted = Set(basis.spec.stack.services.filter(\.isAdopted).map(\.name))
        spared += present.keys.filter { new[$0] == nil && (known[$0] == nil || adopted.contains($0)) }
        for (index, service) in stack.services.enumerated() {
            let name = service.name
            guard let before = known[name] else { continue }
            let isNamed = try service.spec.differs(from: before, besidesRecordsOf: present[name]?.spec)
            guard let running = present[name] else {
                if isNamed, isEdit { omit("the change of \(name), which does not exist", basis) }
                continue
            }
            if withheld.contains(name) || !deploysSource && isNamed && oneTime.wasRolledBack(name, in: basis) {
                // An upgrade deploys the source, and so writes the service as that defines it.
                if deploysSource { continue }
                stack.services[index].spec.keepRecords(of: before)
                withhold(running, isNamed: isNamed, basis)
                continue
            }
            let own = objects.asDefined(running, by: before, hasPortRanges: !service.portRanges.isEmpty)
            if try !SpecDifference.list(before, own).isEmpty {
                replace(try own.redefined(from: before, to: service.spec))
            }
            // An edit neither retries nor waits for a failing service that it does not name.
            let isFailing = isEdit && (running.lacksTasks || running.hasFailedUpdate)
            guard !isNamed, running.spec.isStopped ? !isStopped : isFailing else { continue }
            spared.append(name)
            images[name] = Image(name: running.spec.pinnedImage.description)
        }
        spared.sort()
    }

    /// Leaves a one-time service as it is. The release has the image that last worked, if one has.
    private mutating func withhold(_ service: Service, isNamed: Bool, _ basis: StackBasis) {
        let name = service.name ?? ""
        spared.append(name)
        let recorded = basis.release.state == .done ? basis.spec.images[name]?.name : nil
        let image = recorded ?? (basis.unfinished.isEmpty ? service.spec.pinnedImage.description : nil)
        images[name] = image.map { Image(name: $0) }
        guard isNamed else { return }
        omit("the change of \(name), which only a deployment runs after a failure or a rollback", basis)
    }

    private mutating func omit(_ change: String, _ basis: StackBasis) {
        stack.omissions.append(Omission(change, remedy: basis.release.redeployAdvice))
    }

    /// A line for each setting that users have changed by hand, and that this release sets back.
    func changesSetBack(since basis: StackBasis, in state: StackState) throws -> [String] {
        // `StackCheck` reports a release that cannot be made.
        guard let changes = try? StackChanges(stackToWrite, from: state) else { return [] }
        let (objects, new) = (ObjectNames(state), definedSpecs)
        let earlier = ([basis.spec] + basis.unfinished).map(\.definedSpecs)
        return try changes.services.flatMap { change -> [String] in
            let (name, written) = (change.service.name, change.service.spec)
            // A rollback by version 0.5.0 leaves a one-time service at the later definition.
            guard let running = change.existing, let after = new[name],
                !basis.release.isRollback || !basis.spec.spared.contains(name)
            else { return [] }
            // What one of the releases has written is no change by hand.
            let lists = try earlier.compactMap { $0[name] }.map { before in
                var own = objects.asDefined(running, by: before, hasPortRanges: !change.service.portRanges.isEmpty)
                // `docker stack deploy` reads them from the image.
                own.taskTemplate.placement?.platforms = before.taskTemplate.placement?.platforms
                let kept = try own.redefined(from: before, to: after)
                return try SpecDifference.list(objects.naming(kept), objects.naming(written))
            }
            // A network that the caller may not read has no name to compare.
            let hasUnknownNetwork = (running.spec.taskTemplate.networks ?? []).contains { attachment in
                !state.networks.contains { $0.id == attachment.target }
            }
            // A protection that arrives with its route is kept, and does not come from the definition.
            let protections = try SpecDifference.list(after, written).map(\.path)
            return (lists.first ?? []).filter { difference in
                guard !protections.contains(difference.path) else { return false }
                guard !hasUnknownNetwork || !difference.path.hasPrefix(bytes: "Networks") else { return false }
                return (lists + [change.differences]).allSatisfy { $0.contains { $0.path == difference.path } }
            }.map { "\(name) \($0.path): \($0.text)" }
        }
    }

    /// Notes how the services that it changes are now, so that a failure returns to exactly that.
    package mutating func noteReplacedSpecs(in state: StackState, after former: ReleaseSpec) {
        let (present, objects, known) = (state.services.byName, ObjectNames(state), former.definedSpecs)
        let ranged = Set(former.stack.services.filter { !$0.portRanges.isEmpty }.map(\.name))
        var specs: [String: ServiceSpec] = [:]
        for name in changed {
            guard let running = present[name] else { continue }
            specs[name] =
                known[name].map { objects.asDefined(running, by: $0, hasPortRanges: ranged.contains(name)) }
                ?? objects.portable(running.spec)
            specs[name]?.isStopped = running.spec.isStopped
        }
        replacedSpecs = specs
    }
}

extension ServiceSpec {
    /// It with the changes between two definitions. The options of a route leave with the route, also those that were set by hand.
    fileprivate func redefined(from before: ServiceSpec, to after: ServiceSpec) throws -> ServiceSpec {
        var spec = try applying(changesFrom: before, to: after)
        for label in RouteLabels.optionsWithoutRoute(in: spec.labels ?? [:]) { spec.labels?[label] = nil }
        return spec
    }

    /// Whether a step changes a definition. Records that it has only copied from the running service are no change.
    fileprivate func differs(from before: ServiceSpec, besidesRecordsOf running: ServiceSpec?) throws -> Bool {
        var recorded = before
        recorded.keepRecords(of: running)
        return try [before, recorded].allSatisfy { try !SpecDifference.list($0, self).isEmpty }
    }
}

extension ObjectNames {
    /// A running service in the form of its definition, without the differences that every release keeps or resets.
    fileprivate func asDefined(_ running: Service, by definition: ServiceSpec, hasPortRanges: Bool) -> ServiceSpec {
        var spec = portable(running.spec)
        // `StackChanges` keeps the digest, the scale and the ports of a range. A deployment starts a stopped service.
        if spec.pinnedImage.familiarName == definition.pinnedImage.familiarName {
            spec.taskTemplate.containerSpec?.image = definition.pinnedImage.description
        }
        if spec.labels?[Label.replicas.name] == definition.labels?[Label.replicas.name] { spec.mode = definition.mode }
        spec.isStopped = definition.isStopped
        guard hasPortRanges else { return spec }
        spec.endpointSpec = definition.endpointSpec
        spec.labels?[Label.localPorts.name] = definition.labels?[Label.localPorts.name]
        return spec
    }
}
