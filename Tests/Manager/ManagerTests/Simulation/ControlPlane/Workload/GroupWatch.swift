import Model
import Store

/// Checks groups: members are on the node of their main task, init tasks complete before it starts, and sidecars start after it.
struct GroupWatch {
    /// What an init task runs for.
    private enum Subject: Hashable {
        case task(String)
        case version(UInt64?, serviceID: String)
    }

    private unowned let simulation: ControlPlaneSimulation
    /// By init task.
    private var subjects: [String: Subject] = [:]
    private var prepared: Set<Subject> = []
    /// Those among them whose init task was still wanted when it completed, so that no second one can have been planned.
    private var finished: Set<Subject> = []
    /// Main tasks that have had a container.
    private var started: Set<String> = []

    init(_ simulation: ControlPlaneSimulation) { self.simulation = simulation }

    mutating func check(_ before: Snapshot, _ after: Snapshot) {
        guard let initService = simulation.service(.initTask), let sidecar = simulation.service(.sidecar) else {
            return
        }
        let isOnce = initService.spec.group?.isOnce == true
        func subject(of main: ClusterTask) -> Subject {
            isOnce ? .version(main.specVersion?.index, serviceID: main.serviceID) : .task(main.id)
        }
        for task in after.tasks(ofService: initService.id) + after.tasks(ofService: sidecar.id) {
            guard let main = after.get(ClusterTask.self, task.mainTask?.id ?? "") else { continue }
            if task.nodeID != main.nodeID {
                simulation.fail("\(task.id) is not on the node of its main task \(main.id)")
            }
            guard task.serviceID == initService.id, subjects[task.id] == nil else { continue }
            subjects[task.id] = subject(of: main)
            if finished.contains(subject(of: main)) { simulation.fail("\(task.id) repeats an init task of \(main.id)") }
        }
        for task in after.tasks(ofService: initService.id) where task.status.state == .complete {
            guard let subject = subjects[task.id], prepared.insert(subject).inserted else { continue }
            simulation.reach(.initTaskCompleted)
            if task.desiredState <= .running { finished.insert(subject) }
        }
        for task in after.tasks(ofService: simulation.service(.main)?.id ?? "") where task.desiredState == .running {
            let former = before.get(ClusterTask.self, task.id)
            // A blue-green rollback gives tasks another version.
            guard former?.desiredState != .running, !prepared.contains(subject(of: former ?? task)),
                !prepared.contains(subject(of: task))
            else { continue }
            simulation.fail("\(task.id) may start before its init task has completed")
        }
    }

    /// The task's container has started.
    mutating func began(_ task: ClusterTask) {
        if task.serviceName == WorkloadService.main.rawValue { started.insert(task.id) }
        guard task.serviceName == WorkloadService.sidecar.rawValue else { return }
        simulation.reach(.sidecarStarted)
        if !started.contains(task.mainTask?.id ?? "") { simulation.fail("\(task.id) starts before its main task") }
    }
}
