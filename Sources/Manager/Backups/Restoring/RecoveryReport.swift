import DataPlanning
import Model
import Planning
import Platform
import Store

/// The progress of restores as the API shows it: the dumps that are not loaded yet, and the places of a recovered cluster. Pure.
struct RecoveryReport {
    /// A new load counts as under way for this long, while the planners have yet to assign its task.
    private static let assignment: Duration = .seconds(15)

    let snapshot: Snapshot
    let now: Timestamp

    /// - Parameter isShown: whether the caller may read the volume that stores a load.
    func loads(where isShown: (ClusterVolume) -> Bool = { _ in true }) -> [DumpLoad.Status]? {
        let all = snapshot.volumesWithLoads.filter { $0.awaitedBackup == nil && isShown($0) }.flatMap { record in
            (record.loads ?? []).map { DumpLoad.Status(of: $0, isUnderWay: isUnderWay($0, on: record)) }
        }
        return all.isEmpty ? nil : all
    }

    private func isUnderWay(_ load: DumpLoad, on record: ClusterVolume) -> Bool {
        guard load.obstacle == nil, snapshot.isUp(record.nodeID) else { return false }
        // If its service is stopped or removed, the outcome is known only when the task has exited.
        let hasStarted = snapshot.taskSet(onNode: record.nodeID).contains {
            $0.slotName == load.slot && $0.data?.load != nil && $0.status.state >= .starting
                && $0.status.state != .rejected
        }
        if hasStarted { return true }
        guard let service = snapshot.service(ofSlot: load.slot) else { return false }
        if load.operationID != nil, !load.files.isEmpty { return true }
        guard !service.spec.isStopped, service.isRestored != true, service.spec.replicas != 0, !service.isHeldBySleep
        else { return false }
        if now - record.updatedAt < Self.assignment { return true }
        let tasks = snapshot.taskSet(ofService: service.id).filter { $0.slotName == load.slot }
        // A node that has rejected a task may reject each one.
        let isRejected = tasks.contains { $0.status.state == .rejected && $0.createdAt >= record.updatedAt }
        return tasks.contains { $0.data?.load != nil && (!isRejected || $0.status.state >= .starting) }
    }

    /// Every place that the cluster had at the time of its backup, sorted by name. Nil unless it was recovered and backups are still off.
    func places(_ planner: RecoveryPlanner) -> [RecoveredPlace]? {
        guard let configuration = snapshot.backupConfiguration, let noted = configuration.recoveredPlaces,
            let backup = configuration.takeover?.backupID.flatMap({ snapshot.get(ClusterBackup.self, $0) })
        else { return nil }
        let rows = backup.volumeBackups.compactMap { snapshot.get(VolumeBackup.self, $0) }
        let others = rows.compactMap { place(of: $0, planner) }.filter { place in !noted.contains(where: place.isSame) }
        let survivors = Set(noted.filter { $0.state == .kept }.map(\.hostname))
        return (noted.map { current($0, survivors: survivors) } + others).sorted {
            ($0.name, $0.hostname) < ($1.name, $1.hostname)
        }
    }

    /// - Parameter survivors: the hosts that have kept data.
    private func current(_ noted: RecoveredPlace, survivors: Set<String>) -> RecoveredPlace {
        var place = noted
        let record = snapshot.volumesWithLoads.first { $0.loads?.contains { $0.slot == noted.loadingSlot } == true }
        if let record, let load = record.loads?.first(where: { $0.slot == place.loadingSlot }) {
            let isWaiting = record.awaitedBackup != nil || !isUnderWay(load, on: record)
            place.state = load.obstacle != nil ? .missing : isWaiting ? .waiting : .restoring
        } else if place.state != .kept, survivors.contains(place.hostname), isUntouched(place) {
            place.state = .kept
            place.note = nil
        }
        return place
    }

    /// Whether its host has it, and no operation has emptied it.
    private func isUntouched(_ place: RecoveredPlace) -> Bool {
        !snapshot.operations.contains { $0.volumes.contains { $0.shortName == place.name } }
            && snapshot.contains(ClusterVolume.self) {
                $0.volume.shortName == place.name && $0.hostname == place.hostname && $0.state == .present
            }
    }

    /// Nil for a volume that was removed during the backup, or that a user has given up since.
    private func place(of row: VolumeBackup, _ planner: RecoveryPlanner) -> RecoveredPlace? {
        let result = { (state: RecoveredPlace.State, note: String?) in
            RecoveredPlace(row.volume, of: row.hostname, state, note: note)
        }
        if let plan = planner.plans.first(where: { $0.records.contains { $0.awaitedBackup == row.id } }) {
            guard case .wait = plan.step else { return result(.restoring, nil) }
            if snapshot.damage(to: row) == .damaged { return result(.damaged, nil) }
            let hasJoined = snapshot.contains(Node.self) { $0.description.hostname == row.hostname }
            let hasFailed = snapshot.operations.contains { $0.backupRows.contains { $0.value == row.id } }
            let isComplete = plan.records.allSatisfy { $0.awaitedBackup != nil }
            return hasJoined || hasFailed || !isComplete
                ? result(.missing, "it could not be restored") : result(.waiting, "until \(row.hostname) joins")
        }
        if let record = snapshot.volumes(named: row.volume.name).first(where: { row.isOf($0) && $0.state == .present })
        {
            return result(.restored, "on \(record.hostname)")
        }
        return row.slots.contains { snapshot.service(usingSlot: $0) != nil } ? result(.missing, "no node has it") : nil
    }
}
