import Model
package import Planning
import Platform
import Store

/// Takes each `DumpLoad` to its end: empties the database's files, and gives the command to one task. Pure.
///
/// A load that has failed is not repeated, because the next task would start on a part of the data.
package enum DumpPlanner {
    package static func plan(_ draft: inout Draft) {
        for var record in draft.snapshot.volumesWithLoads where record.awaitedBackup == nil {
            let loads = (record.loads ?? []).compactMap { [record] given -> DumpLoad? in
                var load = given
                // The recovery of a cluster stores its loads before any restore begins.
                load.restoredAt = load.restoredAt ?? record.lastRestore?.time ?? draft.now
                return advance(load, on: record.nodeID, &draft)
            }
            record.loads = loads.isEmpty ? nil : loads
            draft.put(record)
        }
    }

    /// Stores the loads of a restore that has replaced data, in place of earlier ones of the same slots.
    static func noteEnd(of operation: VolumeOperation, _ draft: inout Draft) {
        let slots = (operation.loads ?? []).map(\.slot) + (operation.cancelledLoads ?? [])
        for var record in draft.snapshot.volumesWithLoads where record.nodeID == operation.targetID {
            let rest = (record.loads ?? []).filter { !slots.contains($0.slot) }
            record.loads = rest.isEmpty ? nil : rest
            draft.put(record)
        }
        for var load in operation.loads ?? [] {
            guard var record = draft.snapshot.volume(load.volume, on: operation.targetID) else { continue }
            if let error = operation.error { load.block(because: "its restore has failed: \(error). Fix the cause") }
            load.restoredAt = operation.restoreTime
            record.loads = (record.loads ?? []) + [load]
            draft.put(record)
        }
    }

    /// The restore that an undo takes back after this operation; nil if there is no previous data. What an unfinished restore has
    /// left is never the previous data.
    static func restore(of record: ClusterVolume, by operation: VolumeOperation, _ snapshot: Snapshot)
        -> ClusterVolume.Restore?
    {
        guard let times = operation.unfinishedRestores else { return .init(by: operation) }
        if var first = record.lastRestore, times.contains(first.time) {
            first.time = operation.restoreTime
            first.replacedAt = operation.createdAt
            return first
        }
        let loads = snapshot.volumesWithLoads.filter { $0.nodeID == record.nodeID }.flatMap { $0.loads ?? [] }
        let isLeftOver = loads.contains { $0.hasReplacedData && record.slotsAndOwner.contains($0.slot) }
        return isLeftOver ? nil : .init(by: operation)
    }

    /// - Returns: nil when the dump is loaded.
    private static func advance(_ given: DumpLoad, on nodeID: String, _ draft: inout Draft) -> DumpLoad? {
        var load = given
        let snapshot = draft.snapshot
        let tasks = snapshot.taskSet(onNode: nodeID).filter {
            $0.slotName == given.slot && $0.status.state >= .assigned
        }
        let loading = tasks.filter { $0.data?.load != nil }
        let isLoaded = load.obstacle == nil && loading.contains { $0.status.state == .running }
        for var task in loading where isLoaded || task.status.state.isTerminal {
            let hasStarted = task.status.containerStatus?.exitCode != nil
            if !isLoaded, load.obstacle == nil, hasStarted || [.failed, .orphaned].contains(task.status.state) {
                let cause = (task.status.error ?? "its task was stopped").prefix(500)
                if task.status.reason == .lost || task.status.state != .failed {
                    load.block(because: "the load of its dump was interrupted: \(cause). Check its node")
                } else {
                    load.block(
                        because:
                            "its dump was not loaded: \(cause). Fix the cause. A deployment would wait for this task, so correct "
                            + "a label with 'clusterctl service update --detach --label-add'")
                }
            }
            task.changeData { $0.load = nil }
            draft.put(task)
        }
        if isLoaded { return nil }
        for task in tasks where !task.status.state.isTerminal && (load.obstacle != nil || task.data?.load == nil) {
            draft.desire(.shutdown, of: task)
        }
        guard load.obstacle == nil, let service = snapshot.service(ofSlot: load.slot), !snapshot.isRestoring(load)
        else { return load }
        if service.spec.loadCommand == nil {
            load.block(because: "its dump is not loaded. Give the service the label \(Label.backupLoad)")
        } else if !load.files.isEmpty {
            emptyFiles(of: &load, service, on: nodeID, &draft)
        }
        return load
    }

    /// A recovery without backups sets the content of its volumes aside.
    private static func emptyFiles(of load: inout DumpLoad, _ service: Service, on nodeID: String, _ draft: inout Draft)
    {
        let snapshot = draft.snapshot
        if let operation = load.operationID.flatMap({ snapshot.get(VolumeOperation.self, $0) }) {
            if let error = operation.error {
                load.block(because: "its files could not be set aside: \(error). Fix the cause")
            }
            if operation.phase == .done { load.files = [] }
            return
        }
        let task = service.example(slot: load.slot.split(byte: ".").last.flatMap { Int($0) })
        let paths = load.files
        let mounts = task.dataMounts(nodeID: nodeID, snapshot.read(Node.self, nodeID, \.description))
        let names = mounts.filter { paths.contains($0.mount.target) }.map(\.name)
        let all =
            names.compactMap { snapshot.volume($0, on: nodeID) }
            + task.anonymousVolumes(in: snapshot).filter {
                $0.nodeID == nodeID && paths.contains($0.volume.target ?? "")
            }
        // Its task would wait for a volume that is lost.
        for record in all where record.state == .missing { draft.delete(volume: record.id) }
        let records = all.filter { $0.state == .present }
        let rules = OperationRules(view: AccessView(whole: snapshot), now: draft.now)
        guard !records.isEmpty else {
            load.files = []
            return
        }
        guard (try? rules.refuseBusy(records.map(\.volume.name), on: nodeID)) != nil else { return }
        let group = VolumeGroup(of: records, on: nodeID, snapshot)
        if let reason = group.obstacle(to: records) ?? records.compactMap(rules.sharing).first {
            return load.block(because: "its files cannot be set aside: \(reason)")
        }
        var volumes = records.map(\.volume)
        for index in volumes.indices { volumes[index].size = 0 }
        var operation = VolumeOperation(
            id: draft.newID(), .recovery(backups: [:]), volumes, from: nodeID, to: nodeID, at: draft.now)
        // It belongs to the restore of the dump, so one command undoes both.
        operation.unfinishedRestores = load.restoredAt.map { [$0] }
        draft.put(operation)
        load.operationID = operation.id
    }
}
