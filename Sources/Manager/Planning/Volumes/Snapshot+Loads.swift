package import Model
package import Store

/// Queries about the dumps that tasks have to load after a restore.
extension Snapshot {
    /// The records that store a `DumpLoad`.
    package var volumesWithLoads: [ClusterVolume] {
        indexed(ClusterVolume.self, by: VolumeIndex.awaited, VolumeIndex.loading)
    }

    /// Whether an operation has yet to restore another volume of the same slot.
    package func isRestoring(_ load: DumpLoad) -> Bool {
        operations.contains { !$0.phase.isOver && $0.loads?.contains { $0.slot == load.slot } == true }
    }

    /// The load that the task has to wait for, or to run.
    func load(for task: ClusterTask) -> DumpLoad? {
        volumesWithLoads.lazy.filter { task.slot != nil || $0.nodeID == task.nodeID }
            .compactMap { $0.loads?.first { $0.slot == task.slotName } }.first
    }

    /// Why the task must not be assigned before its dump can be loaded; nil if it may be.
    func loadWait(for task: ClusterTask) -> TaskNote? {
        guard let load = load(for: task) else { return nil }
        let begin = VolumeWait.prefix + load.volume
        if let obstacle = load.obstacle { return TaskNote("\(begin): \(obstacle)", .volumeNeedsPerson) }
        let isReady = load.files.isEmpty && !isRestoring(load)
        return isReady ? nil : TaskNote("\(begin): it is being restored", .awaitsVolume)
    }

    /// The command with which a task that is being assigned loads its dump; nil if it has none to load.
    func loadCommand(for task: ClusterTask) -> String? {
        load(for: task).flatMap { _ in get(Service.self, task.serviceID)?.spec.loadCommand }
    }
}
