import APIClient
import Compose
package import Model

extension ReleaseSpec {
    /// The release that returns a stack to this one.
    ///
    /// - Parameters:
    ///   - later: the names of the services of all later releases. Those that this release lacks are removed.
    ///   - present: the services that the stack has now.
    package func restoring(number: Int, after later: Set<String>, present: [Service]) -> ReleaseSpec {
        var rollback = ReleaseSpec(stack, prunes: true)
        rollback.stack.rollsBack = false
        rollback.completedServices = completedServices
        let known = later.union(stack.services.map(\.name))
        rollback.spared = oneTimeServices + present.compactMap(\.name).filter { !known.contains($0) }
        rollback.images = images.mapValues { Image(name: $0.name) }
        rollback.takeDefinition(of: self)
        rollback.timeoutNanoseconds = timeoutNanoseconds
        rollback.reason = "rollback to \(number)"
        return rollback
    }

    /// The rollback of a release that has failed: with the digests that ran before it, and with the changes by hand that it had kept.
    package func undoing(_ failed: ReleaseSpec) throws -> ReleaseSpec {
        var rollback = self
        if failed.keepsChanges == true {
            try rollback.keepChanges(in: failed.stack.services.map(\.spec), since: failed)
        }
        guard failed.keepsChanges == true || failed.automatic != nil else { return rollback }
        for service in rollback.stack.services {
            guard let image = failed.images[service.name].map({ $0.former ?? $0.name }) else { continue }
            var spec = service.spec
            if PinnedImage(image).familiarName != spec.pinnedImage.familiarName {
                spec.taskTemplate.containerSpec?.image = image
            }
            rollback.replace(spec)
            rollback.images[service.name] = Image(name: image)
        }
        return rollback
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
    ///
    /// Its jobs return as well. A migration that stayed as the undone release has it would not run at the next deployment of that
    /// release, although the data needs it again.
    package var withData: ReleaseSpec {
        var rollback = self
        rollback.spared.removeAll(where: oneTimeServices.contains)
        rollback.reason += " with data"
        return rollback
    }

    /// The names of the services that do their work once for each change, such as migrations. A rollback does not run them again.
    package var oneTimeServices: [String] {
        let awaited = Set(stack.services.flatMap { $0.dependencies.filter { $0.value == .completed }.keys })
        return stack.services.filter { service in
            // Members of a group run whenever the tasks of their main service start.
            service.spec.group == nil && !service.spec.waitsForTrigger
                && (service.spec.isJob || awaited.contains(service.key) || completedServices.contains(service.name))
        }.map(\.name)
    }
}

extension [StackRelease] {
    /// The release that a rollback returns to: the last one that worked. If that is the newest, the last one with other settings or
    /// images. For the releases of one stack, the oldest first.
    package var rollbackTarget: StackRelease? {
        guard let newest = last else { return nil }
        return last { $0.state == .done && (newest.state != .done || $0.digest != newest.digest) }
    }
}
