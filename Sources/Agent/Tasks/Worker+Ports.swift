import Engine
import Model
import Platform

/// A task with routes and without a health check counts as healthy once the ports of its routes accept connections.
extension Worker {
    private enum PortLimits {
        static let firstPoll: Duration = .milliseconds(10)
        static let longestPoll: Duration = .milliseconds(250)
        /// After this time, the task's status names the port. Earlier it would flash up during every start.
        static let patience: Duration = .seconds(2)
    }

    /// Returns once the task runs for the managers, or has ended. Its routes may change meanwhile.
    func awaitPorts(of taskID: String) async {
        let (time, id) = (loop.time, Self.containerID(taskID))
        let start = time.monotonic
        var pause = PortLimits.firstPoll
        while let machine = machines[taskID], machine.status.state < .running {
            let wanted = (machine.task.routing?.ports.values).map { $0.compactMap(machine.status.resolve) } ?? []
            guard let closed = Set(wanted).subtracting(await engine.openPorts(of: id)).min() else {
                return handle(.health(.healthy), of: taskID)
            }
            if time.monotonic - start >= PortLimits.patience {
                let reason = "nothing listens on port \(closed) of its route, or only on 127.0.0.1"
                handle(.health(.starting, failedCheck: reason), of: taskID)
            }
            guard (try? await time.pause(for: pause)) != nil else { return }
            pause = min(pause * 2, PortLimits.longestPoll)
        }
    }
}

extension ClusterTask {
    /// A member of its group may have the port, and starts only once this task runs.
    var awaitsPorts: Bool { routing != nil && neededMembers == nil }
}
