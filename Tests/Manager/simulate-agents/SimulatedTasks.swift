import Model
import Platform

/// The tasks of a node that runs none: each is at once what the managers want it to be. Pure.
struct SimulatedTasks {
    private struct Held {
        let task: ClusterTask
        var status: TaskStatus

        var service: String { task.serviceName }
    }

    private var tasks: [String: Held] = [:]

    /// Of all tasks, for a registration.
    var statuses: [TaskStatusUpdate] { tasks.map { TaskStatusUpdate(taskID: $0.key, status: $0.value.status) } }

    /// The services of those that run.
    var running: [String] { tasks.values.filter { $0.status.state == .running }.map(\.service) }

    /// What is to be reported, and the services of which a task began or ended.
    struct Outcome {
        var reports: [TaskStatusUpdate] = []
        var began: [String] = []
        var ended: [String] = []
    }

    /// Takes the whole assignment of a session.
    mutating func replace(_ set: AssignmentSet, at now: Timestamp) -> Outcome {
        let known = Set(set.tasks.map(\.id) + (set.laterTasks ?? []))
        return update(set.tasks, removing: tasks.keys.filter { !known.contains($0) }, at: now)
    }

    mutating func update(_ updated: [ClusterTask], removing removed: [String], at now: Timestamp) -> Outcome {
        var outcome = Outcome()
        for task in updated {
            let state = tasks[task.id]?.status.state
            guard let next = Self.next(state ?? .assigned, wanted: task.desiredState) else { continue }
            var status = TaskStatus(timestamp: now, state: next, message: "simulated")
            // As long as a real one's.
            status.containerStatus = .init(containerID: String(repeating: task.id, count: 3), pid: 4_711)
            tasks[task.id] = Held(task: task, status: status)
            outcome.reports.append(TaskStatusUpdate(taskID: task.id, status: status))
            if next == .running { outcome.began.append(task.serviceName) }
            if state == .running { outcome.ended.append(task.serviceName) }
        }
        for id in removed {
            if let task = tasks.removeValue(forKey: id), task.status.state == .running {
                outcome.ended.append(task.service)
            }
        }
        return outcome
    }

    /// Nil where the task is there already, or has ended.
    private static func next(_ state: TaskState, wanted: TaskState) -> TaskState? {
        if state.isTerminal { return nil }
        let next: TaskState = wanted > .running ? .shutdown : wanted
        return next > state ? next : nil
    }
}
