import Engine
import Model
import Platform

/// Containers of tasks that the node has no record of. It has lost its records, or was another node before it joined again.
extension Worker {
    /// The node registers only afterwards, so this is shorter than the time after which it counts as down.
    private static let strayGrace = Duration.seconds(3)

    /// Returns once they have stopped: the tasks that the node gets next may use the same volumes.
    func removeStrays(among containers: some Collection<ContainerRecord>) async {
        let wanted = Set(machines.keys.map(Self.containerID))
        let strays = containers.filter { !wanted.contains($0.id) && $0.specification.labels[TaskLabels.taskID] != nil }
        await withDiscardingTaskGroup { [engine, log] group in
            for id in strays.map(\.id).sorted() {
                group.addTask {
                    do {
                        _ = try await engine.stop(id, grace: Self.strayGrace)
                        try await engine.remove(id, force: true, withVolumes: true)
                    } catch {
                        // It is found again at the next start.
                        log.warning("cannot remove a container without a task", ["container": id, "error": "\(error)"])
                    }
                }
            }
        }
    }
}
