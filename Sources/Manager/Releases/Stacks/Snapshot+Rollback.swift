import APIClient
import Compose
import ControlAPI
import Model
import Planning
import Platform
import Stacks
import Store

/// The releases that return a stack to an earlier state.
extension Snapshot {
    /// The rollback of a release that is about to fail, and the number of its target; nil if there is none.
    func automaticRollback(of release: StackRelease, _ failed: ReleaseSpec) -> (spec: ReleaseSpec, origin: Int)? {
        let earlier = releases(of: release.stack).filter { $0.number < release.number }
        // An edit is taken back even if no release has worked yet.
        guard failed.stack.rollsBack || failed.rollsBackByDefault,
            let target = failed.keepsChanges == true ? earlier.basis : earlier.inForce,
            var spec = try? rollback(to: target, after: failed)
        else { return nil }
        if failed.keepsChanges == true { spec.incomplete = earlier.unfinished.first?.number }
        if failed.keepsChanges == true, spec.incomplete != nil { spec.reason = "rollback of \(release.number)" }
        return (spec, target.number)
    }

    /// The release that returns a stack to an earlier one.
    ///
    /// - Parameter failed: the release whose failure is the cause; nil if a user asks for it.
    func rollback(to target: StackRelease, after failed: ReleaseSpec? = nil) throws -> ReleaseSpec {
        let releases = releases(of: target.stack)
        let later = try releases.filter { $0.number > target.number }.flatMap {
            try spec(of: $0).stack.services.map(\.name)
        }
        let (present, earlier) = (services(of: target.stack), try spec(of: target))
        let oneTime = oneTimeServices(of: target.stack).names(in: earlier, of: target)
        var rollback = earlier.restoring(number: target.number, after: Set(later), present: present, oneTime: oneTime)
        if let failed { try rollback.undo(failed, present: present) }
        rollback.restored = oneTime.subtracting(rollback.spared).sorted()
        let isRepeated = releases.last.map { $0.state == .failed && $0.isRollback } == true
        let groups = ServiceGroups(self)
        for service in present {
            if isRepeated, service.hasFailedUpdate, let name = service.name, !oneTime.contains(name) {
                // It has the earlier settings already, and its paused update would not go on.
                rollback.reruns[name] = service.spec.taskTemplate.forceUpdate ?? 0
            }
            guard !service.spec.taskTemplate.mountedImages.isEmpty else { continue }
            let main = groups.main(of: service.id).flatMap { get(Service.self, $0) } ?? service
            if hasMoved(main, since: target, earlier) { rollback.keepSentFiles(of: service.spec) }
        }
        // A failed edit returns to what earlier failures have left.
        let withdrawn = failed?.keepsChanges == true ? [failed] : try releases.unfinished.map(spec(of:))
        let renewals = withdrawn.compactMap { $0?.renewal }
        rollback.takeBackFiles(of: present, withdrawn: Set(renewals), isAutomatic: failed != nil)
        rollback.keepAllProtections(of: present, isAutomatic: failed != nil, undoing: failed)
        return rollback
    }

    /// Whether the data that a service had in a release has come to its node later. That node may lack the files of the project.
    private func hasMoved(_ service: Service, since release: StackRelease, _ spec: ReleaseSpec) -> Bool {
        let first = firstTask(of: service)
        let records = volumes(boundTo: first.slotName)
        guard !records.isEmpty, records.allSatisfy({ $0.createdAt > release.endedAt ?? release.updatedAt }) else {
            return false
        }
        let names = spec.stack.services.flatMap {
            Service(id: $0.name, createdAt: .zero, spec: $0.spec).example(slot: first.slot).localVolumeNames(
                nodeID: "", nil)
        }
        return records.contains { $0.volume.owner != nil || names.contains($0.volume.name) }
    }
}
