package import Model
import Planning
import Platform
package import Store

/// Decides which volumes are backed up, and how. Pure.
package struct BackupSelection {
    let snapshot: Snapshot
    package let services: MountingServices
    let needsLabel: Bool
    /// The operations whose target may have a copy that is not the volume's data.
    private let transfers: [VolumeOperation]

    package init(_ snapshot: Snapshot) {
        self.snapshot = snapshot
        services = MountingServices(snapshot)
        needsLabel = snapshot.backupConfiguration?.settings.needsLabel == true
        transfers = snapshot.operations.filter {
            $0.phase != .done && $0.sourceID != $0.targetID && snapshot.awaits($0.targetID, in: $0)
        }
    }

    /// The volumes whose data is on a node and is in use, whatever their labels say.
    package var volumes: [ClusterVolume] { snapshot.all(ClusterVolume.self, where: hasData) }

    /// Whether the record is one of `volumes`.
    func hasData(_ record: ClusterVolume) -> Bool {
        guard record.volume.mounting == nil, record.volume.drillID == nil,
            record.state == .present || record.state == .missing
        else { return false }
        if record.volume.setAside != nil || record.isReleased == true {
            return record.slots.contains { snapshot.service(usingSlot: $0) != nil }
        }
        guard record.slots.isEmpty, record.awaitedBackup == nil else { return true }
        return !isArriving(record) && (!record.volume.isFolder || !services.uses(of: record).isEmpty)
    }

    private func isArriving(_ record: ClusterVolume) -> Bool {
        transfers.contains { operation in
            operation.targetID == record.nodeID && operation.concerns(record.volume.name, on: record.nodeID)
                && operation.createdAt <= record.createdAt
                && snapshot.volume(record.volume.name, on: operation.sourceID).map { $0.isReleased != true } == true
        }
    }

    /// Whether its labels choose a volume. Where services disagree, it is backed up.
    package func includes(_ record: ClusterVolume) -> Bool { choice(for: record) ?? !needsLabel }

    /// Whether a label keeps a volume out. Its backups by hand then stand in for no later one.
    func excludes(_ record: ClusterVolume) -> Bool { choice(for: record) == false }

    /// Whether labels say that a volume is backed up; nil if they say nothing.
    func choice(for record: ClusterVolume) -> Bool? {
        flag(Label.backup.name, of: record, ofServices: services.uses(of: record).compactMap(\.backupChoice))
    }

    private func flag(_ label: String, of record: ClusterVolume, ofServices values: [Bool]) -> Bool? {
        record.volume.labels?[label].flatMap(Bool.init) ?? (values.isEmpty ? nil : values.contains(true))
    }

    /// The chosen volumes, in the groups that are saved as of one moment because the same slots use them.
    ///
    /// - Parameter only: the ID of a record. Only its group is returned, and it is chosen whatever its labels and its size are.
    package func groups(only: String?) -> [[ClusterVolume]] {
        let chosen = snapshot.all(ClusterVolume.self) {
            $0.id == only ? hasData($0) && $0.awaitedBackup == nil : coverage(of: $0) == .saved
        }
        var (left, groups) = (Set(chosen.map(\.id)), [[ClusterVolume]]())
        for record in chosen where left.contains(record.id) && record.id == only ?? record.id {
            groups.append(
                VolumeGroup(of: [record], on: record.nodeID, snapshot).records.filter { left.remove($0.id) != nil })
        }
        return groups
    }

    /// The present records of those volumes of a group that still have their data on its node.
    func remaining(of group: [ClusterVolume]) -> [ClusterVolume] {
        group.compactMap { snapshot.get(ClusterVolume.self, $0.id) }.filter(hasData)
    }

    /// Whether a backup of the group would fail now, and may succeed soon: an operation holds it, or a task with a command is waking
    /// or starting.
    func isChanging(_ planned: [ClusterVolume]) -> Bool {
        let group = remaining(of: planned)
        let isHeld = snapshot.operations.contains { operation in
            operation.holdsTasks && group.contains { operation.concerns($0.volume.name, on: $0.nodeID) }
        }
        let isWaking = group.flatMap(services.uses).contains {
            $0.service.backupCommand != nil && ![.awake, .starting].contains($0.service.sleepPhase)
        }
        return isHeld || isWaking
            || BackupCommands(of: group, services).servicesWithoutTask.contains { service in
                snapshot.taskSet(ofService: service.id).tasks.contains {
                    $0.desiredState <= .running && $0.status.state < .running
                }
            }
    }

    /// - Parameter stored: the IDs of the snapshots that may be parents.
    /// - Parameter only: as for `groups(only:)`.
    /// - Throws: `Refusal` if the command of a service cannot run.
    func request(for group: [ClusterVolume], in backup: ClusterBackup, only: String?, stored: Set<String>) throws
        -> VolumeBackupRequest
    {
        let commands = BackupCommands(of: group, services)
        if let name = commands.servicesWithoutTask.first?.name {
            throw Refusal(
                .invalid,
                "\(Label.backupCommand) of \(name) cannot run, because its task is not running. Start it, or remove the label"
            )
        }
        let items = group.map { record in
            let tags = [
                backup.tag, BackupTag.make(BackupTag.volume, record.volume.name),
                BackupTag.make(BackupTag.node, record.hostname),
            ]
            let pauses = services.uses(of: record).compactMap { $0.flag(Label.backupPause.name) }
            let last = snapshot.backups(of: record).last { stored.contains($0.id) }
            var item = VolumeBackupRequest.Item(
                name: record.volume.name, tags: tags,
                parent: last?.firstPassID.flatMap { stored.contains($0) ? $0 : nil } ?? last?.id,
                mayPause: flag(Label.backupPause.name, of: record, ofServices: pauses) ?? !reliesOnCommands(record))
            if record.id != only, hasSizeLimit(record) { item.sizeLimit = Self.folderSizeLimit }
            return item
        }
        var request = VolumeBackupRequest(
            items, commands: commands.byContainer, to: try snapshot.backupRepository(for: group.first?.nodeID ?? ""))
        request.commandSeconds = commands.seconds.isEmpty ? nil : commands.seconds
        return request
    }

    /// Whether the volume has writers, and each of them has a command that stands in for the pause.
    func reliesOnCommands(_ record: ClusterVolume) -> Bool {
        let writers = services.uses(of: record).filter(\.writes)
        return !writers.isEmpty && writers.allSatisfy { $0.service.backupCommand != nil }
            && (record.volume.containers ?? []).isEmpty
    }
}
