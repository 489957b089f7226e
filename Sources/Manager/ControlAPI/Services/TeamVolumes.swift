import Model
import Planning
import Platform
import Store

/// Keeps a token with labels to the volumes of its team.
///
/// The leader refuses what it knows to belong to others. It does not know every volume, so it also writes a `VolumeLimit`, which the
/// nodes enforce.
struct TeamVolumes {
    private enum Limits {
        /// Slots whose volumes are looked up. The nodes check the others.
        static let slots: UInt64 = 100
    }

    private let view: AccessView
    private let team: Team
    private var snapshot: Snapshot { view.snapshot }

    /// Nil for a caller who may mount any volume: one who may change all services, or reach the node with this one.
    ///
    /// - Parameters:
    ///   - kind: what the caller changes, a service or its container.
    ///   - labels: of the service.
    init?(_ view: AccessView, writing kind: AccessPolicy.Kind, with labels: [String: String]?) {
        guard let policy = view.policy, !policy.allows(.write, .service),
            !policy.allows(.admin, .service, labels: labels ?? [:]), let team = policy.team(writing: kind, with: labels)
        else { return nil }
        (self.view, self.team) = (view, team)
    }

    /// The limit for a service whose containers the team has written.
    ///
    /// - Throws: `Refusal` for a volume that is known not to be the team's.
    func limit(for service: Service) throws -> VolumeLimit {
        let mounts = service.spec.taskTemplate.containerSpec?.mounts ?? []
        for mount in mounts { try Refusal.naming(.mount(mount.target)) { try checkOptions(of: mount, in: service) } }
        try checkNames(in: service)
        // The next task would leave the data of a running one behind, although the team has a volume of that name on another node.
        for task in successors(in: service) { try checkVolumes(of: task, allowsUnknown: true) }
        // A failed update returns to the previous spec without another check.
        let previous = service.previousSpec?.taskTemplate.containerSpec?.mounts ?? []
        let kept = previous.filter { service.volumeLimit?.covers($0) == true }
        return VolumeLimit(team: team, sources: Set((mounts + kept).compactMap(\.volumeName)).sorted())
    }

    /// Whether the service runs, and with the team's volumes only. Otherwise an administrator may have given it others.
    func hasOnlyOwnVolumes(_ service: Service) -> Bool {
        let tasks = successors(in: service)
        return !tasks.isEmpty
            && service.spec.taskTemplate.containerSpec?.mounts?.contains { $0.mounting != nil } != true
            && tasks.allSatisfy { (try? checkVolumes(of: $0, allowsUnknown: false)) != nil }
    }

    /// For each running task, one of the service's present spec in its place.
    private func successors(in service: Service) -> [ClusterTask] {
        snapshot.tasks(ofService: service.id).filter { $0.status.state == .running }.map { task in
            var next = service.example(slot: task.slot)
            next.nodeID = task.nodeID
            return next
        }
    }

    /// Checks the volumes that a task has on its node.
    ///
    /// - Parameter allowsUnknown: whether a named volume without a record is accepted.
    func checkVolumes(of task: ClusterTask, allowsUnknown: Bool) throws(Refusal) {
        guard let nodeID = task.nodeID else { return }
        let placeholders = TaskPlaceholders(task, nodeID: nodeID, node: snapshot.read(Node.self, nodeID, \.description))
        for source in (task.spec.containerSpec?.mounts ?? []).compactMap(\.volumeName) {
            let name = (try? placeholders.expand(source)) ?? source
            let record = snapshot.volume(name, on: nodeID)
            guard record.map({ team.mayMount($0.volume) }) ?? allowsUnknown else { throw refusal(ofVolume: name) }
        }
        try check(anonymous: anonymous(of: task).filter { $0.nodeID == nodeID }, of: task)
    }

    private func checkOptions(of mount: Mount, in service: Service) throws(Refusal) {
        // A plugin may keep any team's data under the name.
        if mount.mounting != nil {
            try view.check(.admin, .service, with: service.spec.labels, for: "a volume with a driver")
        }
        for (key, value) in (mount.volumeOptions?.labels ?? [:]).sorted(by: { $0.key < $1.key })
        where VolumeLabel.isReserved(key) || team.labels[key]?.hasSameBytes(as: value) == false {
            throw Refusal(
                .forbidden,
                "Permission denied: \(view.caller) cannot give a volume the label \(key.prefix(200))=\(value.prefix(200)). "
                    + "Leave it out: the volume gets the labels of its service")
        }
    }

    /// Refuses a name that others use, unless the team has a volume of that name too.
    private func checkNames(in service: Service) throws(Refusal) {
        let names = { (task: ClusterTask) in
            task.localVolumeNames(nodeID: "", nil) { $0.type != .bind && !$0.uses(".Node.") }
        }
        // Their tasks may not have created the volumes yet.
        let others = snapshot.all(Service.self) {
            $0.id != service.id && $0.spec.taskTemplate.hasLocalVolume && !team.owns($0.spec.labels)
        }
        let claimed = Set(others.flatMap { names($0.example(slot: 1)) + names(snapshot.firstTask(of: $0)) })
        let count = Int(min(max(service.spec.replicas ?? 1, 1), Limits.slots))
        let slots = Set(1...count).union([snapshot.firstSlot(of: service)]).sorted()
        for task in slots.map({ service.example(slot: service.spec.isGlobal ? nil : $0) }) {
            for name in names(task) {
                let copies = snapshot.volumes(named: name).filter(snapshot.counts)
                guard copies.contains(where: { team.mayMount($0.volume) }) || copies.isEmpty && !claimed.contains(name)
                else { throw refusal(ofVolume: name) }
            }
            let copies = anonymous(of: task)
            if !copies.contains(where: { team.mayMount($0.volume) }) { try check(anonymous: copies, of: task) }
        }
    }

    private func anonymous(of task: ClusterTask) -> [ClusterVolume] {
        let isJob = snapshot.read(Service.self, task.serviceID, \.spec.isJob) == true
        return task.passesAnonymousVolumes && !isJob ? snapshot.volumes(ownedBy: task.slotName) : []
    }

    private func check(anonymous records: [ClusterVolume], of task: ClusterTask) throws(Refusal) {
        guard !records.allSatisfy({ team.mayMount($0.volume) }) else { return }
        throw Refusal(
            .forbidden,
            "Permission denied: \(view.caller) cannot use the anonymous volumes of \(task.slotName), which do not have the "
                + "label \(team). Give the stack or the service another name"
        )
    }

    private func refusal(ofVolume name: String) -> Refusal {
        Refusal(
            .forbidden,
            "Permission denied: \(view.caller) cannot use the volume \(name.prefix(200)), which is not a local volume with "
                + "the label \(team). Give the volume another name")
    }
}
