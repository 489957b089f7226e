import Model
import Platform
import Store

@testable import ControlAPI
@testable import Planning

extension World {
    /// A service made by the rules of the API.
    mutating func add(
        _ id: String, replicas: UInt64 = 1, mode: ServiceMode? = nil, labels: [String: String]? = nil,
        memory: Int64? = nil, placement: Placement? = nil, change: (inout ServiceSpec) -> Void = { _ in }
    ) throws {
        var task = TaskSpec(containerSpec: ContainerSpec(image: "bb:1"), placement: placement)
        task.restartPolicy = RestartPolicy(delay: 1_000_000_000)
        if let memory { task.resources = ResourceRequirements(reservations: Resources(memoryBytes: memory << 30)) }
        var spec = ServiceSpec(name: id, labels: labels, taskTemplate: task, mode: mode ?? .replicated(replicas))
        change(&spec)
        let (now, made) = (now, spec)
        try commit { transaction in
            let rules = ServiceRules(view: try AccessView(transaction.snapshot, tokenID: nil))
            try transaction.put(try rules.create(made, id: id, at: now))
        }
    }

    /// How many tasks of the service run on each node.
    func spread(_ id: String) -> [String: Int] {
        running(id).reduce(into: [:]) { $0[$1.nodeID ?? "", default: 0] += 1 }
    }

    /// What waiting tasks of the service say.
    func reasons(_ id: String) -> Set<String> {
        Set(snapshot.tasks(ofService: id).filter { $0.status.state == .pending }.compactMap(\.status.error))
    }

    mutating func stop(_ node: String) throws {
        machines[node]?.isUp = false
        try change(Node.self, node) { $0.status.state = .down }
    }

    /// A machine that rebooted: it knows nothing of its former tasks.
    mutating func restart(_ node: String) throws {
        machines[node]?.isUp = true
        try change(Node.self, node) { $0.status.state = .ready }
    }
}
