import Model
import Platform

/// Stops the tasks that are left when the host shuts down. It needs no manager.
extension Worker {
    private enum ShutdownLimits {
        static let poll: Duration = .milliseconds(50)
        /// Beyond the grace period, for leaving load balancing and for SIGKILL to take effect.
        static let margin: Duration = .seconds(20)
    }

    /// The order for the tasks that run now. The members of a group stop in the step of their main task.
    var stopSequence: StopSequence {
        let tasks = unstoppedTasks
        let steps = Dictionary(tasks.map { ($0.serviceName, step(of: $0)) }) { first, _ in first }
        let stopLimit = { (task: ClusterTask?) in task?.spec.stopLimit ?? .zero }
        return StopSequence(
            tasks.map { task in
                let main = main(of: task)
                return StopSequence.Step(
                    step(of: task), dependencies: Set(task.dependencies.compactMap { steps[$0] }),
                    isGlobal: (main ?? task).slot == nil,
                    limit: stopLimit(task) + stopLimit(main) + ShutdownLimits.margin)
            })
    }

    /// Stops all tasks, each with its `pre_stop` commands and its grace period, and starts no more.
    ///
    /// - Parameter patience: see `StopSequence.run`.
    func stopWithHost(inOrderFor patience: Duration) async {
        stopRestarting()
        for id in machines.keys.sorted() where machines[id]?.mayHaveProcess == false { handle(.hostShutdown, of: id) }
        await stopSequence.run(inOrderFor: patience, on: loop.time) { await self.stop($0) }
    }

    private func stop(_ step: StopSequence.Step) async {
        let ids = unstoppedTasks.filter { self.step(of: $0) == step.name }.map(\.id)
        if !ids.isEmpty { log.info("stopping tasks with the host", ["service": step.name, "tasks": ids.count]) }
        for id in ids { handle(.hostShutdown, of: id) }
        _ = try? await loop.time.poll(every: ShutdownLimits.poll, within: step.limit) {
            !ids.contains { machines[$0]?.mayHaveProcess == true }
        }
    }

    private var unstoppedTasks: [ClusterTask] {
        machines.values.filter(\.mayHaveProcess).map(\.task).filter { $0.spec.attachment == nil }
            .sorted { $0.id < $1.id }
    }

    private func main(of task: ClusterTask) -> ClusterTask? { task.mainTask.flatMap { machines[$0.id]?.task } }

    private func step(of task: ClusterTask) -> String { (main(of: task) ?? task).serviceName }
}
