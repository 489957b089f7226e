package import Model
package import Platform
package import Store

/// The work of one round of planners: the state as of a revision, with the writes they add to it. A draft that is
/// thrown away leaves nothing behind.
package struct Draft {
    package private(set) var transaction: Transaction
    /// The time of day, for what objects say.
    package let now: Timestamp
    /// The leader's monotonic clock, for what it remembers itself.
    let monotonic: Duration
    /// As of the beginning of the round.
    package let groups: ServiceGroups
    /// What the leader has seen stopping.
    package var stops = StopTimes()
    package var folders = FolderSurvey.Mode.asking
    private let identifiers: any IdentifierSource
    private var lastStartLimit: (serviceID: String, specVersion: ObjectVersion, value: Int64?)?
    /// When a service is to be looked at again though nothing changed; by service id.
    package private(set) var deadlines: [String: Timestamp] = [:]
    /// The IDs of the services whose tasks this round has told to stop.
    package private(set) var stoppedServices: Set<String> = []
    /// Of the last task that was made.
    private var lastSpec: Shared<TaskSpec>?

    package init(_ snapshot: Snapshot, now: Timestamp, monotonic: Duration, identifiers: any IdentifierSource) {
        self.transaction = Transaction(snapshot, at: now)
        self.now = now
        self.monotonic = monotonic
        groups = ServiceGroups(snapshot)
        self.identifiers = identifiers
    }

    /// With the writes so far.
    package var snapshot: Snapshot { transaction.snapshot }

    /// The service's tasks that `isIncluded` takes, sorted by id. Planners mostly need a few of thousands, and the others are not copied.
    package func tasks(of serviceID: String, where isIncluded: (ClusterTask) -> Bool) -> [ClusterTask] {
        snapshot.taskSet(ofService: serviceID).filter(isIncluded)
    }

    /// The round is over: its writes in the order in which they are proposed.
    package mutating func finish() { transaction.orderNewTasksByNode() }

    package func newID() -> String { identifiers.next() }

    /// The same specification as one value with that of the task before, where both say the same: it is then encoded once for a thousand
    /// tasks.
    mutating func sharing(_ spec: Shared<TaskSpec>) -> Shared<TaskSpec> {
        if let lastSpec, lastSpec == spec { return lastSpec }
        lastSpec = spec
        return spec
    }

    package mutating func put(_ object: some ClusterObject) {
        // Planners give no names, so none can be taken.
        do { try transaction.put(object) } catch { preconditionFailure("a planner renamed \(object.id): \(error)") }
    }

    /// See `Transaction.rewrite`.
    package mutating func rewrite(_ object: some ClusterObject) { transaction.rewrite(object) }

    package mutating func delete(volume id: String) { transaction.delete(ClusterVolume.self, id) }

    package mutating func delete<Object: ClusterObject>(_ object: Object) { transaction.delete(Object.self, object.id) }

    mutating func delete(task id: String) {
        guard let task = snapshot.get(ClusterTask.self, id) else { return }
        do { try transaction.remove(task) } catch { preconditionFailure("a planner renamed a network: \(error)") }
    }

    mutating func delete(tasks: some Sequence<ClusterTask>) {
        for task in tasks { delete(task: task.id) }
    }

    mutating func delete(service: Service) {
        do { try transaction.remove(service) } catch { preconditionFailure("a planner renamed a network: \(error)") }
    }

    /// The `ClusterTask.startLimit` of a service's new tasks. Its release is looked up once for all of them.
    mutating func startLimit(of service: Service) -> Int64? {
        if let last = lastStartLimit, last.serviceID == service.id, last.specVersion == service.specVersion {
            return last.value
        }
        let value = ComposeLifetime.startLimit(of: service, snapshot)
        lastStartLimit = (service.id, service.specVersion, value)
        return value
    }

    /// Notes that addresses are given up.
    mutating func rest(_ addresses: [(networkID: String, address: String)]) {
        do { try transaction.rest(addresses) } catch { preconditionFailure("a planner renamed a network: \(error)") }
    }

    /// Notes a change of a service's specification among its versions. A service without a history gets none here.
    mutating func noteVersion(
        of service: Service, after former: Service, _ reason: String, failure: ServiceVersion.UpdateFailure? = nil
    ) {
        guard !snapshot.versions(ofService: service.id).isEmpty else { return }
        do {
            try VersionHistory.note(service, after: former, by: nil, reason, failure: failure, in: &transaction)
        } catch { preconditionFailure("versions have no names: \(error)") }
    }

    /// Has the service looked at again at `instant`, or earlier if others asked for that.
    mutating func wake(_ serviceID: String, at instant: Timestamp) {
        deadlines[serviceID] = min(deadlines[serviceID] ?? instant, instant)
    }

    /// Sets the task's desired state; it never goes back.
    package mutating func desire(_ state: TaskState, of task: ClusterTask) {
        guard var current = snapshot.get(ClusterTask.self, task.id), current.desiredState < state else { return }
        current.desiredState = state
        if state > .running { stoppedServices.insert(task.serviceID) }
        put(current)
    }
}
