import Model
import Planning
import Platform
import Store

/// Finds the services that have taken over the data of a backup under another name. Pure.
extension VolumeBackup {
    /// A slot that has the data of a removed or stopped service of its stack, at the same paths.
    struct Successor {
        /// The name of the service in the backup.
        let previous: String
        let task: ClusterTask
        let use: Use
    }

    /// The backup as if the successors of its services had used the volume too.
    func followingRenames(in snapshot: Snapshot) -> VolumeBackup {
        var row = self
        for next in successors(in: snapshot) {
            if next.task.slot != nil, !row.slots.contains(next.task.slotName) { row.slots.append(next.task.slotName) }
            if row.uses?.contains(next.use) != true { row.uses = (row.uses ?? []) + [next.use] }
        }
        return row
    }

    /// The slots that have since used the saved volume, or a copy that `volume replace --copy` has made of it.
    ///
    /// An equal path alone is not enough, because unrelated programs keep their files in `/data`.
    func successors(in snapshot: Snapshot) -> [Successor] {
        let left = departedUses(in: snapshot)
        guard !left.isEmpty else { return [] }
        let later = Set(copies(in: snapshot).flatMap { $0.slots + ($0.uses ?? []).map(\.slot) }).subtracting(slots)
        return later.sorted().flatMap { slot -> [Successor] in
            guard let service = snapshot.service(ofSlot: slot), let number = slot.split(byte: ".").last else {
                return []
            }
            let task = service.example(slot: service.spec.isGlobal ? nil : Int(number))
            return left.compactMap { previous in
                let sameSlot = "\(previous.service.lowercased()).\(number)"
                guard service.spec.isGlobal || service.spec.hasOneSlot || slots.contains(sameSlot) else { return nil }
                var use = previous
                use.service = task.serviceName
                use.paths = unsavedPaths(of: service, like: previous, in: snapshot)
                return use.paths.isEmpty ? nil : Successor(previous: previous.service, task: task, use: use)
            }
        }
    }

    /// The uses by services of stacks that have been removed or stopped.
    func departedUses(in snapshot: Snapshot) -> [Use] {
        (uses ?? []).compactMap { use in
            guard use.stack != nil, snapshot.named(Service.self, use.service).allSatisfy(\.spec.isStopped) else {
                return nil
            }
            var use = use
            if use.paths.isEmpty, volume.owner != nil { use.paths = [volume.target].compactMap(\.self) }
            return use
        }
    }

    /// The paths of a previous use at which another service of that stack has data, and for which this backup has no files of that service.
    func unsavedPaths(of service: Service, like previous: Use, in snapshot: Snapshot) -> [String] {
        guard service.spec.stack == previous.stack, let name = service.name else { return [] }
        let task = snapshot.firstTask(of: service)
        let written =
            task.dataMounts(nodeID: "", nil).filter { $0.mount.readOnly != true }.map(\.mount.target)
            + snapshot.volumes(ownedBy: task.slotName).compactMap(\.volume.target)
        let paths = previous.paths.filter(written.contains)
        guard !paths.isEmpty else { return [] }
        let listed = snapshot.get(ClusterBackup.self, backupID)?.volumeBackups ?? []
        // After a rename and back, the service is in a row that this backup only lists from an earlier one.
        let others = listed.compactMap { snapshot.get(VolumeBackup.self, $0) }.filter { $0.backupID == backupID }
        let saved = ([self] + others).flatMap { row in
            (row.uses ?? []).filter { $0.service == name }.flatMap { $0.paths + [row.volume.target].compactMap(\.self) }
        }
        return paths.filter { !saved.contains($0) }
    }

    /// The records of the saved volume, of its copies, and of their copies.
    private func copies(in snapshot: Snapshot) -> [ClusterVolume] {
        var found = snapshot.volumes(named: volume.name).filter(isOf)
        var index = 0
        while index < found.count {
            let record = found[index]
            let names = (record.replacements ?? []).filter { $0.copies && $0.former == record.volume.name }.map(\.next)
            index += 1
            guard !names.isEmpty else { continue }
            let known = Set(found.map(\.id))
            found += snapshot.all(ClusterVolume.self) { other in
                !known.contains(other.id)
                    && [other.volume.name, other.volume.shortName, other.volume.owner].contains {
                        $0.map(names.contains) == true
                    }
            }
        }
        return found
    }
}

extension BackupScope {
    /// Whether the volume belonged to it when the backup was made, also under a previous name of its service.
    func includes(_ row: VolumeBackup, in snapshot: Snapshot) -> Bool {
        includes(row) || service != nil && includes(row.followingRenames(in: snapshot))
    }
}
