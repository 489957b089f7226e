package import Model
package import Planning
import Platform
package import Store

/// Compares the change of a service with the records of places, before it is proposed. `ServiceRules` asks it for every writer. Pure.
///
/// It answers three questions: does a place get a second writer, does a service get an empty or older place while its data exists, and
/// which places must a node not delete.
package struct DataGuard {
    package let service: Service
    /// The service before the change; nil for a new one.
    package let former: Service?
    package let snapshot: Snapshot

    package init(service: Service, former: Service?, snapshot: Snapshot) {
        (self.service, self.former, self.snapshot) = (service, former, snapshot)
    }

    private var spec: ServiceSpec { service.spec }
    private var mounts: [Mount] { spec.taskTemplate.containerSpec?.mounts ?? [] }
    private var formerMounts: [Mount] { former?.spec.taskTemplate.containerSpec?.mounts ?? [] }

    /// - Parameter view: hides the names of services that the caller may not see.
    /// - Throws: `Refusal` that names the mount.
    package func check(for view: AccessView) throws {
        guard !mounts.isEmpty, spec.drillID == nil else { return }
        try SecondWriter.check(service, after: former, view)
        for change in changes where change.outcome == .undecided {
            try Refusal.naming(.mount(change.use.target)) { throw Refusal(.invalid, change.refusal) }
        }
    }

    /// The accepted changes after which the service may not find its data. Docker loses the same data, and says nothing.
    package var warnings: [String] {
        changes.compactMap(\.warning) + movedMounts + uncopiedMounts + lostBindings + mounts.compactMap(foreignVolume)
            + mounts.filter { !formerMounts.contains($0) }.compactMap(weakness)
    }

    /// The volumes of a node that services need.
    package static func needs(on nodeID: String, _ snapshot: Snapshot) -> VolumeNeeds {
        var needs = VolumeNeeds()
        for record in snapshot.volumes(onNode: nodeID) where !record.volume.isFolder && record.volume.drillID == nil {
            let (name, owner) = (record.volume.name, record.volume.owner)
            let slots = record.slotsAndOwner.filter { snapshot.service(ofSlot: $0) != nil }
            let mounting = snapshot.services(mounting: name).map(\.id)
            if !slots.isEmpty || !mounting.isEmpty { needs.named.insert(name) }
            guard record.state == .present, record.isReleased != true else { continue }
            needs.bound[name] = slots.first { slot in
                guard record.slots.contains(slot), let user = snapshot.service(usingSlot: slot),
                    !user.spec.leavesDataBehind
                else { return false }
                return owner == nil ? mounting.contains(user.id) : record.uses?.contains { $0.slot == slot } == true
            }
        }
        return needs
    }

    // MARK: Empty places

    /// The mounts whose data stays behind or is copied, for the first slot.
    private var changes: [DataChange] {
        guard !spec.isGlobal, !spec.isJob, !spec.isOneTimeCommand, mounts != formerMounts else { return [] }
        return DataChange.all(of: snapshot.firstTask(of: service), snapshot)
    }

    /// The places that the first slot no longer mounts, or mounts at another path.
    private var movedMounts: [String] {
        guard mounts != formerMounts else { return [] }
        let (task, changes) = (snapshot.firstTask(of: service), changes)
        let present =
            task.dataMounts(nodeID: "", nil).map { ($0.source, $0.mount.target) }
            + mounts.compactMap { mount in mount.folder.map { ($0, mount.target) } }
        return task.formerUses(in: snapshot).compactMap { record, use in
            let targets = present.filter { $0.0 == use.source }.map(\.1)
            guard !targets.contains(use.target), !changes.contains(where: { $0.use == use }) else { return nil }
            if let target = targets.first {
                return
                    "\(use.slot) has kept its data in \(use.source) at \(use.target), and now mounts it at "
                    + "\(target). A program that looks in \(use.target) starts empty. "
                    + "Keep the previous path, or point the program to the files"
            }
            let wasNamed = formerMounts.contains {
                $0.target == use.target && $0.source?.isEmpty == false && !$0.uses("{{")
            }
            return wasNamed ? "\(use.slot) no longer mounts \(use.source), whose data stays on \(record.hostname)" : nil
        }
    }

    /// The changes after which its data no longer keeps the first slot on its node.
    private var lostBindings: [String] {
        guard let former = former?.spec, !former.leavesDataBehind else { return [] }
        let slot = snapshot.firstTask(of: service).slotName
        let bound = snapshot.volumes(boundTo: slot).filter { $0.state == .present }
        if spec.leavesDataBehind, case let named = bound.filter({ $0.volume.owner == nil }), let first = named.first {
            return [
                "with \(Label.lostNode)=replace, \(slot) starts without \(VolumeWait.names(named)) when \(first.hostname) "
                    + "is drained or down. Remove the label if that data matters"
            ]
        }
        guard former.isBoundByAnonymousVolumes, !spec.isBoundByAnonymousVolumes, spec.replicas != 0,
            !spec.leavesDataBehind,
            let record = bound.first(where: { $0.volume.owner == slot })
        else { return [] }
        return [
            "the anonymous volumes on \(record.hostname) no longer keep \(slot) there, because the service may now run twice. "
                + "A task that moves starts with empty ones. Name the volumes in the file if the data matters"
        ]
    }

    /// The warning for a new volume of a stack that somebody else has created already, and may have filled.
    private func foreignVolume(of mount: Mount) -> String? {
        // The mount of an external volume lacks the label.
        guard let stack = spec.stack, mount.volumeOptions?.labels?[StackLabel.name] != nil,
            let source = mount.volumeName,
            !formerMounts.contains(where: { $0.source == source }), service.volumeLimit?.covers(mount) != true
        else { return nil }
        let name = snapshot.firstTask(of: service).localVolumeNames(nodeID: "", nil) { $0 == mount }.first ?? source
        // A record has the real labels once its node has reported it.
        for record in snapshot.volumes(named: name) where record.state == .present && record.engineID != nil {
            let labels = record.volume.labels ?? [:]
            // A team can give its volume the label of any stack.
            let team = snapshot.all(AccessToken.self).lazy.compactMap {
                $0.policy.team(writing: .service, with: labels)
            }
            .first { $0.owns(labels) && !$0.owns(spec.labels) }
            guard labels[StackLabel.name] != stack || team != nil else { continue }
            let origin = team.map { "belongs to \($0)" } ?? "was not created by the stack \(stack)"
            return
                "the volume \(name) exists on \(record.hostname), and \(origin). Tasks start with its files. Mark it as "
                + "external if you want that, or give it another name"
        }
        return nil
    }

    /// Why a mount does not keep all that is written to it; nil if it does.
    private func weakness(of mount: Mount) -> String? {
        guard mount.readOnly != true else { return nil }
        if let name = mount.volumeName, let device = mount.boundFolder, !spec.isGlobal {
            return
                "the volume \(name) stands for \(device) of whichever node runs \(spec.name ?? ""). "
                + "It is not moved or backed up, so a task on another node starts without the data. "
                + "Mount the directory itself: \(device):\(mount.target)"
        }
        let isFile = mount.type == .bind || mount.volumeOptions?.subpath?.isEmpty == false
        guard isFile, [".db", ".sqlite", ".sqlite3"].contains(where: mount.target.hasSuffix) else { return nil }
        return
            "\(spec.name ?? "") mounts \(mount.target) as a single file. SQLite keeps its last commits in a "
            + "file -wal beside it, which is lost with each task. Mount the directory of the database instead"
    }
}
