internal import Model
internal import Platform
internal import Store

/// Decides which volumes are backed up, and how. Pure.
struct BackupSelection {
    let snapshot: Snapshot
    private let needsLabel: Bool

    init(_ snapshot: Snapshot) {
        (self.snapshot, needsLabel) = (snapshot, snapshot.backupConfiguration?.settings.needsLabel == true)
    }

    /// The volumes whose data is on a node and is in use, whatever their labels say.
    var volumes: [ClusterVolume] {
        snapshot.all(ClusterVolume.self) {
            $0.volume.mounting == nil && $0.volume.setAside == nil && $0.isReleased != true
                && ($0.state == .present || $0.state == .missing) && $0.volume.drillID == nil
        }
    }

    /// Whether its labels choose a volume. Where services disagree, it is backed up.
    func includes(_ record: ClusterVolume) -> Bool { flag(BackupLabel.include, of: record) ?? !needsLabel }

    /// Whether a label keeps a volume out. Its backups by hand then stand in for no later one.
    func excludes(_ record: ClusterVolume) -> Bool { flag(BackupLabel.include, of: record) == false }

    /// The chosen volumes, in the groups that are saved as of one moment because the same slots use them.
    ///
    /// - Parameter only: the ID of a record. Only its group is returned, and it is chosen in any case.
    func groups(only: String?) -> [[ClusterVolume]] {
        let chosen = volumes.filter { $0.awaitedBackup == nil && ($0.id == only || includes($0)) }
        var (left, groups) = (Set(chosen.map(\.id)), [[ClusterVolume]]())
        for record in chosen where left.contains(record.id) && record.id == only ?? record.id {
            groups.append(
                VolumeGroup(of: [record], on: record.nodeID, snapshot).records.filter { left.remove($0.id) != nil })
        }
        return groups
    }

    /// - Parameter stored: the IDs of the snapshots in the repository.
    func request(for group: [ClusterVolume], in backup: ClusterBackup, stored: Set<String>) throws
        -> VolumeBackupRequest
    {
        let nodeID = group.first?.nodeID ?? ""
        let slots = Set(group.flatMap(\.slots))
        // A sidecar or a global service has no slot in the records.
        let tasks = group.flatMap(tasks) + snapshot.taskSet(onNode: nodeID).filter { slots.contains($0.slotName) }
        var commands: [String: (container: String, text: String)] = [:]
        for task in tasks where task.status.state == .running {
            guard let text = snapshot.get(Service.self, task.serviceID)?.spec.labels?[BackupLabel.command],
                !text.isEmpty,
                let container = task.status.containerStatus?.containerID
            else { continue }
            commands[task.serviceID] = (container, text)
        }
        let items = group.map { record in
            let tags = [backup.tag, BackupTag.volume + record.volume.name, BackupTag.node + record.hostname]
            return VolumeBackupRequest.Item(
                name: record.volume.name, tags: tags,
                parent: snapshot.backups(of: record).last { stored.contains($0.id) }?.id,
                mayPause: flag(BackupLabel.pause, of: record) ?? commands.isEmpty)
        }
        return VolumeBackupRequest(
            items, commands: Dictionary(commands.values.map { ($0.container, $0.text) }) { first, _ in first },
            to: try snapshot.backupRepository(.volumes))
    }

    private func flag(_ label: String, of record: ClusterVolume) -> Bool? {
        if let own = record.volume.labels?[label].flatMap(Bool.init) { return own }
        let services =
            (record.slots + [record.volume.owner].compactMap(\.self)).compactMap(snapshot.service(ofSlot:))
            + tasks(mounting: record).compactMap { snapshot.get(Service.self, $0.serviceID) }
        let values = services.compactMap { $0.spec.labels?[label].flatMap(Bool.init) }
        return values.isEmpty ? nil : values.contains(true)
    }

    private func tasks(mounting record: ClusterVolume) -> [ClusterTask] {
        let node = snapshot.read(Node.self, record.nodeID, \.description)
        return snapshot.taskSet(onNode: record.nodeID).filter {
            $0.desiredState <= .running && $0.localVolumeNames(nodeID: record.nodeID, node).contains(record.volume.name)
        }
    }

    /// The images that no other registry has: those of the cluster's registry, and those of services that were built or loaded here.
    func images(lookUp: (_ name: String, _ digests: Set<String>) async -> ImageLookup) async -> [BackupImage] {
        let specs =
            snapshot.all(Service.self).flatMap { [$0.spec, $0.previousSpec].compactMap(\.self) }
            + snapshot.all(ServiceVersion.self).map(\.spec)
        let pinned = specs.compactMap { $0.taskTemplate.containerSpec?.image }.map { PinnedImage($0) }
        var images = Set(
            snapshot.all(RepositoryManifest.self).map {
                BackupImage(name: $0.repository, digest: $0.digest, isNamed: false)
            })
        for (name, uses) in Dictionary(grouping: pinned, by: \.familiarName) {
            let found = await lookUp(name, Set(uses.compactMap(\.digest)))
            let named = found.named.first
            let wanted = Set(uses.compactMap { $0.digest ?? named?.digest })
            for image in found.named + found.byDigest where wanted.contains(image.digest) && !image.isPulled(as: name) {
                let isNamed = image.digest == named?.digest && named?.isPushed != true
                images.insert(BackupImage(name: name, digest: image.digest, isNamed: isNamed))
            }
        }
        return images.sorted { ($0.name, $0.digest) < ($1.name, $1.digest) }
    }
}
