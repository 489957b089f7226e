import Compose
import ControlAPI
import Model
import Planning
import Platform
import Stacks
import Store

/// A stack with the label for sleep, or with services that have yet to wake after its removal, as of one snapshot. Pure.
struct SleepingStack {
    /// The `depends_on` of each service, by the names of both.
    typealias Dependencies = [String: [String: StackService.Condition]]

    let name: String
    /// Sorted by ID.
    let services: [Service]
    /// The services that are no members of a group. Members share the phase of their main service.
    let mains: [Service]
    let snapshot: Snapshot
    /// The longest time among the labels; nil if there is no label, or one is `off`.
    let idleTime: Duration?
    private let groups: ServiceGroups
    /// The conditions that each main service waits for, by the IDs of both services.
    private var conditions: [String: [String: StackService.Condition]] = [:]

    init(
        _ name: String, services: [Service], _ dependencies: Dependencies, _ groups: ServiceGroups, _ snapshot: Snapshot
    ) {
        self.name = name
        self.services = services
        self.groups = groups
        self.snapshot = snapshot
        let ids = Set(services.map(\.id))
        mains = services.filter { groups.main(of: $0.id).map(ids.contains) != true }
        let labels = services.compactMap { $0.spec.labels?[Label.sleep.name] }
        idleTime = labels.contains(ServiceSleep.off) ? nil : labels.compactMap(ServiceSleep.time).max()
        let byName = services.byName
        for service in services {
            let main = mainID(of: service.id)
            for (name, condition) in (dependencies[service.name ?? ""] ?? [:]).sorted(by: { $0.key < $1.key }) {
                // Members could close a circle between their main services.
                guard let other = byName[name].map({ mainID(of: $0.id) }), !needs(of: other).contains(main) else {
                    continue
                }
                conditions[main, default: [:]][other] = condition
            }
        }
        // A job that names no dependency may use any service.
        for job in mains where job.spec.isOccasional && conditions[job.id] == nil {
            let others = mains.filter { !$0.spec.isOccasional && !needs(of: $0.id).contains(job.id) }
            conditions[job.id] = Dictionary(uniqueKeysWithValues: others.map { ($0.id, .healthy) })
        }
    }

    /// The dependencies in a release; none if it cannot be read.
    static func dependencies(in release: StackRelease, _ snapshot: Snapshot) -> Dependencies {
        let services = (try? snapshot.spec(of: release))?.stack.services ?? []
        let names = Dictionary(services.map { ($0.key, $0.name) }) { first, _ in first }
        return services.reduce(into: [:]) { result, service in
            for (key, condition) in service.dependencies {
                if let name = names[key] { result[service.name, default: [:]][name] = condition }
            }
        }
    }

    func mainID(of serviceID: String) -> String {
        groups.main(of: serviceID).flatMap { id in mains.contains { $0.id == id } ? id : nil } ?? serviceID
    }

    /// The main services that one waits for, each with its condition.
    func dependencies(of service: Service) -> [(service: Service, condition: StackService.Condition)] {
        mains.compactMap { other in conditions[service.id]?[other.id].map { (other, $0) } }
    }

    /// The main services that wait for one.
    func dependents(of service: Service) -> [Service] { mains.filter { conditions[$0.id]?[service.id] != nil } }

    /// The IDs of a main service and of all that it depends on, directly or not.
    func needs(of serviceID: String) -> Set<String> {
        var found: Set<String> = []
        var next = [serviceID]
        while let id = next.popLast() {
            if found.insert(id).inserted { next += (conditions[id] ?? [:]).keys }
        }
        return found
    }

    /// The tasks of a service that run or are to run.
    func activeTasks(of service: Service) -> [ClusterTask] {
        snapshot.taskSet(ofService: service.id).filter { $0.desiredState <= .running && !$0.status.state.isTerminal }
    }

    /// Whether a task answers requests, with the members of its group.
    func serves(_ task: ClusterTask) -> Bool {
        task.isServing && task.nodeID.map(snapshot.isUp) == true && !groups.isMissing(beside: task, in: snapshot)
    }
}

extension ServiceSpec {
    /// Whether it is a job or a one-time command. Its tasks wake a stack, and are never put to sleep.
    var isOccasional: Bool { isJob || isOneTimeCommand }

    /// - Throws: `Refusal` for a wrong label for sleep.
    func checkSleepLabel() throws(Refusal) {
        guard let text = labels?[Label.sleep.name], text != ServiceSleep.off else { return }
        guard stack != nil else {
            throw Refusal(
                .invalid, "the label \(Label.sleep) needs a stack. Deploy the service from a Compose file")
        }
    }
}
