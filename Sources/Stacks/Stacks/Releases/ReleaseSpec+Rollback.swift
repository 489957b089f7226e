import APIClient
import Compose
package import Model

extension ReleaseSpec {
    /// The `reason` of a deployment from files.
    static let deployReason: String = "deploy"

    /// Whether a failure returns the stack to its last working release, although `Stack.rollsBack` does not ask for that. The
    /// failure of an optional service is then no failure.
    package var rollsBackByDefault: Bool { reason == Self.deployReason && stack.pauses != true }

    /// The release that returns a stack to this one.
    ///
    /// - Parameters:
    ///   - later: the names of the services of all later releases. Those that this release lacks are removed.
    ///   - present: the services that the stack has now.
    ///   - oneTime: the names of this release's one-time services.
    package func restoring(number: Int, after later: Set<String>, present: [Service], oneTime: Set<String>)
        -> ReleaseSpec
    {
        var rollback = ReleaseSpec(stack, prunes: true)
        rollback.stack.rollsBack = false
        let (own, existing) = (Set(stack.services.map(\.name)), Set(present.compactMap(\.name)))
        // An edit leaves out what a failed release has not created, and a migration that has never worked. So does the return to it.
        let undeployed = spared.filter { name in
            own.contains(name)
                ? images[name] == nil && (oneTime.contains(name) || !existing.contains(name)) : existing.contains(name)
        }
        rollback.spared = existing.subtracting(own).subtracting(later).union(undeployed).sorted()
        rollback.images = images.mapValues { Image(name: $0.name) }
        rollback.takeDefinition(of: self)
        rollback.incomplete = incomplete
        rollback.timeoutNanoseconds = timeoutNanoseconds
        rollback.reason = "rollback to \(number)"
        return rollback
    }

    /// Turns this rollback into that of a failed edit, upgrade or automatic update, which returns the services to how they ran before.
    package mutating func undo(_ failed: ReleaseSpec, present: [Service]) throws {
        if failed.keepsChanges == true { try undoChanges(of: failed, present: present) }
        guard failed.keepsChanges == true || failed.automatic != nil else { return }
        for service in stack.services {
            guard let image = failed.images[service.name].map({ $0.former ?? $0.name }) else { continue }
            var spec = service.spec
            if PinnedImage(image).familiarName != spec.pinnedImage.familiarName {
                spec.taskTemplate.containerSpec?.image = image
            }
            replace(spec)
            images[service.name] = Image(name: image)
        }
    }

    private mutating func undoChanges(of failed: ReleaseSpec, present: [Service]) throws {
        let (before, after) = (definedSpecs, failed.definedSpecs)
        var created: Set<String> = []
        for service in failed.stack.services {
            let name = service.name
            if let replaced = failed.replacedSpecs?[name] {
                if before[name] == nil { stack.adopt(replaced) } else { replace(replaced) }
            } else if let before = before[name], let after = after[name] {
                // `replacedSpecs` has only changed services, and releases stored before version 0.6.0 lack it.
                let isChanged = failed.changed.contains(name)
                replace(isChanged ? try service.spec.applying(changesFrom: after, to: before) : service.spec)
                if failed.images[name] == nil, failed.spared.contains(name) { images[name] = nil }
            } else if failed.changed.contains(name), failed.images[name]?.former == nil {
                created.insert(name)
            }
        }
        let own = stack.services.map(\.name)
        spared = Set(present.compactMap(\.name)).subtracting(own).subtracting(created).union(failed.spared).sorted()
    }

    /// The request for new anonymous volumes that it has not copied from the running services.
    package func newRenewal(among present: [Service]) -> String? {
        let known = Set(present.compactMap(\.spec.renewal))
        return stack.services.lazy.compactMap(\.spec.renewal).first { !known.contains($0) }
    }

    /// Has the nodes take back what `--update-files` and `--renew-anon-volumes` have written to the volumes of these services.
    ///
    /// - Parameters:
    ///   - withdrawn: the `renewal` of each release that has not worked.
    ///   - isAutomatic: whether it follows a failure. It then leaves all other renewals in effect.
    package mutating func takeBackFiles(of present: [Service], withdrawn: Set<String>, isAutomatic: Bool) {
        let running = present.byName
        for (index, service) in stack.services.enumerated() where !spared.contains(service.name) {
            guard let current = running[service.name]?.spec else { continue }
            func adjust(_ spec: inout ServiceSpec) {
                spec.updateSeeds(like: current, withOtherImages: true)
                guard let request = current.renewal else { return }
                if withdrawn.contains(request) {
                    spec.renewal = ContainerSpec.renewalUndoPrefix + request
                } else if isAutomatic {
                    spec.renewal = request
                }
            }
            adjust(&stack.services[index].spec)
            guard var definition = defined?[service.name] else { continue }
            adjust(&definition)
            defined?[service.name] = definition
        }
    }

    /// Keeps the files that were sent to a running service, where this release mounts read-only paths of a node.
    package mutating func keepSentFiles(of running: ServiceSpec) {
        guard let name = running.name, !spared.contains(name),
            let index = stack.services.firstIndex(where: { $0.name == name })
        else { return }
        let sent = running.taskTemplate.containerSpec?.mounts?.filter { $0.type == .image } ?? []
        let former = stack.services[index].spec.taskTemplate.containerSpec?.mounts
        let mounts = former?.map { mount in
            sent.first { mount.type == .bind && mount.readOnly == true && $0.target == mount.target } ?? mount
        }
        guard mounts != former else { return }
        stack.services[index].spec.taskTemplate.containerSpec?.mounts = mounts
        let note = " (moved services keep their sent files)"
        if !reason.hasSuffix(note) { reason += note }
    }

    /// The same rollback for a stack whose data returns too.
    package var withData: ReleaseSpec {
        var rollback = self
        rollback.reason += " with data"
        return rollback
    }
}
