import Model
import Store

/// What the replay of one seed tells of the state.
extension ControlPlaneSimulation {
    /// Prints the services, tasks, volumes, operations, backups and drills that have changed.
    func tell(_ before: Snapshot, _ after: Snapshot) {
        guard isTold else { return }
        for service in after.all(Service.self) {
            let text = Self.summary(of: service)
            if text != before.get(Service.self, service.id).map(Self.summary) { note("  \(text)") }
        }
        for service in before.all(Service.self) where after.get(Service.self, service.id) == nil {
            note("  \(service.id) is deleted")
        }
        for task in after.all(ClusterTask.self) {
            let text = Self.summary(of: task)
            if text != before.get(ClusterTask.self, task.id).map(Self.summary) { note("  \(text)") }
        }
        for task in before.all(ClusterTask.self) where after.get(ClusterTask.self, task.id) == nil {
            note("  \(task.serviceName) \(task.id) is deleted")
        }
        let (old, new) = (Self.dataSummaries(of: before), Self.dataSummaries(of: after))
        for (id, text) in new.sorted(by: { $0.key < $1.key }) where old[id] != text { note("  \(id) \(text)") }
        for id in old.keys.sorted() where new[id] == nil { note("  \(id) is deleted") }
    }

    private static func dataSummaries(of state: Snapshot) -> [String: String] {
        var texts: [String: String] = [:]
        for record in state.all(ClusterVolume.self) {
            texts[record.id] = "\(record.state) \(record.slots)\(record.isReleased == true ? ", released" : "")"
        }
        for operation in state.all(VolumeOperation.self) {
            texts["\(operation.course.name) \(operation.id)"] =
                "of \(operation.volumes.map(\.name)) from \(operation.sourceID) to \(operation.targetID): "
                + "\(operation.phase) \(operation.error ?? "")"
        }
        for backup in state.all(ClusterBackup.self) {
            texts["backup \(backup.id)"] = "\(backup.phase) \(backup.failures.map(\.message))"
        }
        for drill in state.all(Drill.self).map(DrillSummary.init) {
            texts["drill \(drill.id)"] = "\(drill.phase) \(drill.reason ?? "")"
        }
        return texts
    }

    private static func summary(of service: Service) -> String {
        let serving = service.serving.map { "serving \($0.from?.index ?? 0)..<\($0.until.map { "\($0.index)" } ?? "")" }
        let runs = service.jobRuns?.prefix(3).map { "run \($0.number) \($0.state)" } ?? []
        let parts = ["\(service.id) version \(service.specVersion.index)", service.updateStatus?.message, serving]
        return (parts.compactMap(\.self) + runs).joined(separator: ", ")
    }

    private static func summary(of task: ClusterTask) -> String {
        let parts: [String?] = [
            "\(task.serviceName)\(task.slot.map { ".\($0)" } ?? "") \(task.id) version \(task.specVersion?.index ?? 0)",
            task.jobIteration.map { "run \($0.index)" }, task.mainTask.map { "with \($0.id)" }, task.nodeID,
            "\(task.status.state), desired \(task.desiredState)", task.status.error,
        ]
        return parts.compactMap(\.self).joined(separator: ", ")
    }
}
