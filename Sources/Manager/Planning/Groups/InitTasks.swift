import Model
import Platform
import Store

/// Tasks that run to completion before another one starts: on its node, in its network namespace, one after the other.
enum InitTasks {
    private enum Progress {
        case completed
        case running
        /// Of no use to the task: there is none yet, or it was stopped, or it failed before the task was made.
        case absent
        case failed(ClusterTask)
    }

    /// Whether a task that waits in `ready` may start: a member once its main task has, another one when all that runs before it
    /// has completed. Begins the next one of those, and ends the task where one has failed.
    static func mayStart(_ task: ClusterTask, _ draft: inout Draft) -> Bool {
        if let main = task.mainTask {
            let status = draft.snapshot.get(ClusterTask.self, main.id)?.status
            return status?.state == .running || status?.containerStatus?.pid != nil
        }
        for id in draft.groups.before(task.serviceID) {
            guard let service = draft.snapshot.get(Service.self, id) else { continue }
            // Its network namespace is not there yet.
            guard task.status.state >= .ready else { return false }
            switch progress(of: service, before: task, draft) {
            case .completed: continue
            case .running: break
            case .absent:
                if let instant = stopEnd(of: service, before: task, &draft) {
                    draft.wake(task.serviceID, at: instant)
                } else {
                    begin(service, before: task, &draft)
                }
            case .failed(let run): end(task, because: run, &draft)
            }
            return false
        }
        return true
    }

    private static func progress(of service: Service, before task: ClusterTask, _ draft: Draft) -> Progress {
        let isOnce = service.spec.group?.isOnce == true
        // What it writes to a volume of its node is on that node alone.
        let isBoundToNode = service.spec.taskTemplate.hasLocalVolume
        let runs = draft.snapshot.tasks(ofService: service.id).filter { run in
            guard isOnce else { return run.mainTask?.id == task.id }
            return run.mainTask?.version == task.specVersion && (!isBoundToNode || run.nodeID == task.nodeID)
        }
        if runs.contains(where: { $0.status.state == .complete }) { return .completed }
        guard let last = runs.max(by: { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }) else { return .absent }
        if RestartPolicy.hasEnded(last) { return last.createdAt < task.createdAt ? .absent : .failed(last) }
        return last.status.state.isTerminal || last.desiredState > .running ? .absent : .running
    }

    /// Until when at the latest an earlier run is waited for that still stops: two of them must not work at the same time.
    private static func stopEnd(of service: Service, before task: ClusterTask, _ draft: inout Draft) -> Timestamp? {
        let stopping = StartGate.stopping(draft.snapshot.tasks(ofService: service.id), in: service, &draft)
        if service.spec.group?.isOnce == true { return stopping.values.max() }
        return Slot.key(of: task).flatMap { stopping[$0] }
    }

    private static func begin(_ service: Service, before main: ClusterTask, _ draft: inout Draft) {
        let isOnce = service.spec.group?.isOnce == true
        // It is the younger one of both, whatever the clocks of leaders say.
        let previous = (draft.snapshot.tasks(ofService: service.id) + [main]).max { $0.createdAt < $1.createdAt }
        var task = TaskFactory.make(
            for: service, slot: isOnce ? nil : main.slot, nodeID: main.nodeID, after: previous, &draft)
        task.join(main)
        task.desiredState = .running
        draft.put(task)
    }

    /// The restart policy of the main service decides what follows.
    private static func end(_ task: ClusterTask, because run: ClusterTask, _ draft: inout Draft) {
        guard var task = draft.snapshot.get(ClusterTask.self, task.id) else { return }
        task.status.state = .failed
        task.status.timestamp = draft.now
        task.status.message = "starting"
        task.status.error = "\(run.serviceName) failed: \(run.status.error ?? "")"
        task.desiredState = .shutdown
        draft.put(task)
    }
}
