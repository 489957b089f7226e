import APIClient
import Compose
package import Model
import Platform

/// What a release keeps of the stack that runs, although its definition does not have it.
extension ReleaseSpec {
    /// The kinds of releases that start from what runs.
    package enum Step {
        /// Other variables or another override for the same source.
        case edit
        /// A template, which may be newer.
        case upgrade
    }

    /// The services as the source, the override and the variables define them, by their names.
    package var definedSpecs: [String: ServiceSpec] {
        Dictionary(stack.services.map { ($0.name, defined?[$0.name] ?? $0.spec) }) { first, _ in first }
    }

    /// Makes it a step that changes only what differs from the definition in force, and that is taken back if it fails.
    package mutating func `continue`(as step: Step, after releases: [StackRelease]) {
        isEdit = step == .edit
        // Until a release has worked, the source is to be deployed as a whole.
        keepsChanges = isEdit || releases.lastComplete != nil ? true : nil
        // A first release has nothing to return to, and its tasks may still be waiting for large images.
        stack.rollsBack = !releases.isEmpty
    }

    /// Keeps what users have changed by hand if the release `keepsChanges`, and in any case the protections of routes.
    ///
    /// - Parameter state: with `tasks` if the release `keepsChanges`.
    package mutating func continuing(_ basis: StackBasis?, in state: StackState) throws {
        let present = state.services(of: stack.name).filter { !$0.spec.isOneTimeCommand }
        if keepsChanges == true, let basis { try keepChanges(since: basis, in: state) }
        // The restarts that an unfinished release has not made yet are still due.
        for service in present where !isEdit {
            let (name, count) = (service.name ?? "", service.spec.taskTemplate.forceUpdate ?? 0)
            if basis?.unfinished.contains(where: { $0.reruns[name] == count }) == true { reruns[name] = count }
        }
        keepProtections(of: present, since: basis?.spec)
    }

    /// Gives a service other settings than its definition has.
    package mutating func replace(_ spec: ServiceSpec) {
        guard let index = stack.services.firstIndex(where: { $0.name == spec.name }), stack.services[index].spec != spec
        else { return }
        let original = defined?[spec.name ?? ""] ?? stack.services[index].spec
        defined = (defined ?? [:]).merging([spec.name ?? "": original]) { $1 }
        stack.services[index].spec = spec
    }

    /// The stack once more as it runs, with the same images. It needs no files.
    ///
    /// - Parameters:
    ///   - basis: nil for a stack without releases.
    ///   - takesAll: whether it also has the services that no release has created.
    ///   - state: with `tasks`.
    package init(asRunning name: String, after basis: StackBasis?, takesAll: Bool, in state: StackState) throws {
        let former = basis?.spec
        self.init(former?.stack ?? Stack(named: name), prunes: false)
        let (present, objects) = (state.services(of: name).filter { !$0.spec.isOneTimeCommand }, ObjectNames(state))
        if let former {
            takeDefinition(of: former)
            defined = nil
            for (index, service) in stack.services.enumerated() {
                stack.services[index].spec = former.defined?[service.name] ?? service.spec
            }
            // The files may allow more time. A shorter `--timeout` was meant for one deployment.
            if former.timeout ?? .zero > StackRelease.defaultTimeout { timeoutNanoseconds = former.timeoutNanoseconds }
        }
        keepsChanges = true
        isEdit = true
        try continuing(basis, in: state)
        let withheld = basis.map(OneTimeServices(among: present, tasks: state.tasks).withheld) ?? []
        let (known, touched) = (definedSpecs, basis?.touched ?? [])
        for service in present {
            let (name, running) = (service.name ?? "", service.spec.pinnedImage.description)
            guard !withheld.contains(name) else { continue }
            if known[name] == nil {
                guard takesAll || basis == nil || touched.contains(name) else { continue }
                stack.adopt(objects.portable(service.spec))
            }
            images[name] = Image(name: running, former: running)
        }
    }

    /// Takes what another release was made from.
    package mutating func takeDefinition(of other: ReleaseSpec) {
        source = other.source
        checkout = other.checkout
        compose = other.compose
        template = other.template
        templateOrigin = other.templateOrigin
        override = other.override
        defined = other.defined
        variableNames = other.variableNames
        variableUse = other.variableUse
        keptSource = other.keptSource
        logins = other.logins
    }
}
