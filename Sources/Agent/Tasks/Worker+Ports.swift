import Engine
import Model
import Platform

/// A task with routes and without a health check counts as healthy once the ports of its routes accept connections.
extension Worker {
    private enum PortLimits {
        static let polls = Backoff(from: .milliseconds(10), to: .milliseconds(250))
        /// After this time, the task's status names the port. Earlier it would flash up during every start.
        static let patience: Duration = .seconds(2)
    }

    /// Returns once the task runs for the managers, or has ended. Its routes may change meanwhile.
    func awaitPorts(of taskID: String) async {
        let time = loop.time
        let start = time.monotonic
        var polls = PortLimits.polls
        while let machine = machines[taskID], machine.status.state < .running {
            guard let closed = await closedPorts(of: machine).first else {
                return handle(.health(.healthy), of: taskID)
            }
            if time.monotonic - start >= PortLimits.patience {
                let reason = "nothing listens on port \(closed) of its route, or only on 127.0.0.1"
                handle(.health(.starting, failedCheck: reason), of: taskID)
            }
            guard (try? await time.pause(for: polls.next())) != nil else { return }
        }
    }

    /// Reports the closed ports of a task that got other routes while it runs, so that `route ls` can name them.
    func watchPorts(of taskID: String) async {
        let routing = machines[taskID]?.task.routing
        while let machine = machines[taskID], machine.status.state == .running, machine.task.routing == routing {
            let closed = await closedPorts(of: machine)
            guard machines[taskID]?.task.routing == routing else { return }
            handle(.closedPorts(closed), of: taskID)
            guard !closed.isEmpty, (try? await loop.time.pause(for: PortLimits.patience)) != nil else { return }
        }
    }

    private func closedPorts(of machine: TaskStateMachine) async -> [UInt16] {
        let wanted = (machine.task.routing?.ports.values).map { $0.compactMap(machine.status.resolve) } ?? []
        return Set(wanted).subtracting(await engine.openPorts(of: Self.containerID(machine.task.id))).sorted()
    }
}

extension ClusterTask {
    /// A member of its group may have the port, and starts only once this task runs.
    var awaitsPorts: Bool { routing != nil && neededMembers == nil }
}
