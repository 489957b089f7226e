import APIClient
import Compose
package import Model
import Platform

/// What a release keeps of the stack that runs, although its definition does not have it.
extension ReleaseSpec {
    /// The services as the source, the override and the variables define them, by their names.
    package var definedSpecs: [String: ServiceSpec] {
        Dictionary(stack.services.map { ($0.name, defined?[$0.name] ?? $0.spec) }) { first, _ in first }
    }

    /// Keeps what users have changed by hand if the release `keepsChanges`, and in any case the protections of routes.
    ///
    /// - Parameter former: the newest release of the stack.
    package mutating func continuing(_ former: ReleaseSpec?, isDone: Bool, in state: StackState) throws {
        let present = state.services(of: stack.name).filter { !$0.spec.isOneTimeCommand }
        if keepsChanges == true, let former {
            // A release that has not worked is no measure for what users have changed since.
            let running = isDone ? former.handEdited(present, state) : former.stack.services.map(\.spec)
            try keepChanges(in: running, since: former)
            let (known, names) = (former.definedSpecs, present.compactMap(\.name))
            let removed = isDone ? known.keys.filter { !names.contains($0) } : []
            let new = definedSpecs
            // A stack that is stopped as a whole starts as a whole.
            let stopped =
                present.allSatisfy(\.spec.isStopped) ? [] : present.filter(\.spec.isStopped).compactMap(\.name)
            let untouched = try stopped.filter { name in
                guard let before = known[name], let after = new[name] else { return false }
                return try SpecDifference.list(before, after).isEmpty
            }
            spared = (names.filter { known[$0] == nil && new[$0] == nil } + removed + untouched).sorted()
        }
        // The restarts that an unfinished release has not made yet are still due.
        for service in present where !isDone {
            let count = service.spec.taskTemplate.forceUpdate ?? 0
            if let name = service.name, former?.reruns[name] == count { reruns[name] = count }
        }
        keepProtections(of: present, since: former)
    }

    /// Applies only the difference between two definitions to these services.
    mutating func keepChanges(in running: [ServiceSpec], since former: ReleaseSpec) throws {
        let (base, new) = (former.definedSpecs, definedSpecs)
        for own in running {
            guard let before = base[own.name ?? ""], let after = new[own.name ?? ""],
                try !SpecDifference.list(before, own).isEmpty
            else {
                continue
            }
            replace(try own.applying(changesFrom: before, to: after))
        }
    }

    /// Gives a service other settings than its definition has.
    package mutating func replace(_ spec: ServiceSpec) {
        guard let index = stack.services.firstIndex(where: { $0.name == spec.name }), stack.services[index].spec != spec
        else { return }
        let original = defined?[spec.name ?? ""] ?? stack.services[index].spec
        defined = (defined ?? [:]).merging([spec.name ?? "": original]) { $1 }
        stack.services[index].spec = spec
    }

    /// The running services of this release, without the differences that are no changes by hand.
    private func handEdited(_ present: [Service], _ state: StackState) -> [ServiceSpec] {
        let objects = ObjectNames(state)
        return stack.services.compactMap { service in
            guard var spec = present.first(where: { $0.name == service.name }).map({ objects.portable($0.spec) }) else {
                return nil
            }
            // `StackChanges` keeps the digest, the scale and the ports of a range. A deployment starts a stopped service.
            let isSameImage = spec.pinnedImage.familiarName == service.spec.pinnedImage.familiarName
            if isSameImage { spec.taskTemplate.containerSpec?.image = service.spec.pinnedImage.description }
            spec.mode = service.spec.mode
            spec.isStopped = service.spec.isStopped
            guard !service.portRanges.isEmpty else { return spec }
            spec.endpointSpec = service.spec.endpointSpec
            spec.labels?[PortAddresses.localLabel] = service.spec.labels?[PortAddresses.localLabel]
            return spec
        }
    }

    /// A line for each setting that users have changed by hand since `former`, and that this release sets back.
    package func changesSetBack(since former: ReleaseSpec, in state: StackState) throws -> [String] {
        let base = former.definedSpecs
        return try former.handEdited(state.services(of: stack.name), state).flatMap { own -> [String] in
            guard let name = own.name, let before = base[name], let after = definedSpecs[name],
                let written = stack.services.first(where: { $0.name == name })?.spec
            else { return [] }
            let kept = try own.applying(changesFrom: before, to: after)
            return try SpecDifference.list(kept, written).map { "\(name) \($0.path): \($0.text)" }
        }
    }

    /// The stack once more as it runs, with the same images. It needs no files.
    ///
    /// - Parameters:
    ///   - former: the newest release; nil for a stack without releases.
    ///   - takesAll: whether it also has the services that `former` lacks.
    package init(asRunning name: String, after former: ReleaseSpec?, isDone: Bool, takesAll: Bool, in state: StackState)
        throws
    {
        self.init(former?.stack ?? Stack(named: name), prunes: false)
        let (present, objects) = (state.services(of: name).filter { !$0.spec.isOneTimeCommand }, ObjectNames(state))
        if let former {
            takeDefinition(of: former)
            defined = nil
            for (index, service) in stack.services.enumerated() {
                stack.services[index].spec = former.defined?[service.name] ?? service.spec
            }
        }
        keepsChanges = true
        try continuing(former, isDone: isDone, in: state)
        for service in present where (takesAll || former == nil) && definedSpecs[service.name ?? ""] == nil {
            stack.adopt(objects.portable(service.spec))
            spared.removeAll { $0 == service.name }
        }
        for service in stack.services {
            let running = present.first { $0.name == service.name }?.spec.pinnedImage
            let isSame = running?.familiarName == service.spec.pinnedImage.familiarName
            let image =
                (isSame ? running?.description : former?.images[service.name]?.name)
                ?? service.spec.pinnedImage.description
            images[service.name] = Image(name: image, former: running?.description)
        }
    }

    /// Takes what another release was made from.
    package mutating func takeDefinition(of other: ReleaseSpec) {
        source = other.source
        compose = other.compose
        template = other.template
        templateOrigin = other.templateOrigin
        override = other.override
        defined = other.defined
        variableNames = other.variableNames
        keptSource = other.keptSource
        logins = other.logins
    }
}
