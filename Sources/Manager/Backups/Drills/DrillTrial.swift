import DockerAPI
import Model
import Planning
import Platform
import Store

/// The phases `starting` and `checking` of a drill: judges the tasks of the copy, and asks for their checks. Pure.
struct DrillTrial {
    enum Limits {
        /// How long a task without a health check must run.
        static let probation: Duration = .seconds(30)
        /// For images to arrive and databases to recover.
        static let start: Duration = .seconds(1_800)
        /// A service has failed when this many of its tasks have ended although all others were ready.
        static let ends = 3
        /// Without a health check, nothing says that a service is ready. Its check is therefore repeated for this long.
        static let checkPatience: Duration = .seconds(60)
        static let checkPause: Duration = .seconds(5)
        static let checks = checkPatience + DrillCheckRequest.timeLimit + .seconds(600)
    }

    private let drill: Drill
    private let snapshot: Snapshot
    private let now: Timestamp
    private let services: [Service]

    /// - Throws: `Refusal` if a node or a service of the copy is gone.
    init(_ drill: Drill, _ snapshot: Snapshot, at now: Timestamp) throws(Refusal) {
        self.drill = drill
        self.snapshot = snapshot
        self.now = now
        services = drill.awaitedServiceIDs.compactMap { snapshot.get(Service.self, $0) }
        guard services.count == drill.awaitedServiceIDs.count else {
            throw Refusal(.invalid, "a service of the copy was removed")
        }
        let used = drill.sites.filter { $0.serviceIDs.contains(where: drill.awaitedServiceIDs.contains) }
        if let nodeID = used.compactMap(\.nodeIDs.last).first(where: { !snapshot.isUp($0) }) {
            throw Refusal(.invalid, "\(snapshot.hostname(of: nodeID)) went down during the drill")
        }
    }

    /// Whether all services are ready.
    ///
    /// - Throws: `Refusal` if one will not be.
    func hasStarted(since: Timestamp) throws(Refusal) -> Bool {
        let waiting = services.filter { readiness(of: $0) == nil }
        guard let first = waiting.first else { return true }
        if try isLoadingDump(among: waiting), now - since < DumpLoad.timeLimit { return false }
        // An application may end again and again while its database recovers.
        let lastReady = services.compactMap(readiness).max() ?? .zero
        let isHopeless = waiting.allSatisfy { service in
            runningTask(of: service) == nil && ended(service).count { $0.updatedAt >= lastReady } >= Limits.ends
        }
        // The time for the start counts from the end of the last load, which may take hours.
        let loaded = drill.sites.flatMap { $0.loads ?? [] }.compactMap { snapshot.service(ofSlot: $0.slot) }
        let begin = loaded.compactMap { runningTask(of: $0)?.updatedAt }.max() ?? since
        guard isHopeless || now - begin > Limits.start else { return false }
        let failures = waiting.filter { isHopeless || $0.id == first.id }.map {
            "\(drill.originalName(of: $0)) does not start on the restored data: \(cause(of: $0))"
        }
        throw Refusal(.invalid, failures.joined(separator: "; "))
    }

    /// - Throws: `Refusal` if a dump cannot be loaded.
    private func isLoadingDump(among waiting: [Service]) throws(Refusal) -> Bool {
        var isLoading = false
        for load in snapshot.volumesWithLoads.flatMap({ $0.loads ?? [] }) {
            guard let service = snapshot.service(ofSlot: load.slot), waiting.contains(where: { $0.id == service.id })
            else { continue }
            guard load.obstacle == nil else {
                throw Refusal(
                    .invalid, "\(drill.originalName(of: service)) cannot load its dump: \(cause(of: service))")
            }
            isLoading = isLoading || snapshot.taskSet(ofService: service.id).contains { $0.status.state == .starting }
        }
        return isLoading
    }

    /// The checks to run now; nil when all have succeeded.
    ///
    /// - Throws: `Refusal` if one has failed for good.
    func openChecks(since: Timestamp, _ results: [String: Drill.Check]) throws(Refusal) -> [DrillCall]? {
        var calls: [DrillCall] = []
        var isComplete = true
        for service in services {
            let name = drill.originalName(of: service)
            guard let task = runningTask(of: service), task.createdAt <= since, let nodeID = task.nodeID else {
                throw Refusal(.invalid, "\(name) has exited on the restored data: \(cause(of: service))")
            }
            let last = results[service.id]
            guard let command = service.spec.backupCheck, last == nil || last?.failure != nil else { continue }
            isComplete = false
            if let last, let failure = last.failure {
                guard !hasHealthCheck(service), last.time - since < Limits.checkPatience else {
                    throw Refusal(.invalid, "\(Label.backupCheck) of \(name) \(failure)")
                }
                if now - last.time < Limits.checkPause { continue }
            }
            guard now - since <= Limits.checks else {
                throw Refusal(.invalid, "\(Label.backupCheck) of \(name) has no result")
            }
            let request = DrillCheckRequest(command, in: task.status.containerStatus?.containerID ?? "")
            calls.append(.check(request, nodeID: nodeID, drillID: drill.id, serviceID: service.id))
        }
        return isComplete ? nil : calls
    }

    /// Since when a service is ready; nil if it is not. A task with a health check runs only once it is healthy.
    private func readiness(of service: Service) -> Timestamp? {
        // A new leader knows nothing of a task until its node has registered.
        guard let task = runningTask(of: service),
            snapshot.read(Node.self, task.nodeID ?? "", \.status.state) == .ready
        else { return nil }
        if hasHealthCheck(service) { return task.updatedAt }
        return now - task.updatedAt >= Limits.probation ? task.updatedAt + Limits.probation : nil
    }

    private func hasHealthCheck(_ service: Service) -> Bool {
        service.spec.taskTemplate.containerSpec?.healthcheck?.isActive == true
    }

    private func runningTask(of service: Service) -> ClusterTask? {
        snapshot.taskSet(ofService: service.id).filter(\.isServing).first
    }

    private func ended(_ service: Service) -> [ClusterTask] {
        snapshot.taskSet(ofService: service.id).filter(RestartPolicy.hasEnded).sorted { $0.createdAt < $1.createdAt }
    }

    private func cause(of service: Service) -> String {
        let newest = snapshot.tasks(ofService: service.id).max { $0.createdAt < $1.createdAt }
        guard let status = (ended(service).last ?? newest)?.status else { return "it has no task" }
        return status.error ?? status.failedCheck ?? "its task is \(status.state.rawValue)"
    }
}
