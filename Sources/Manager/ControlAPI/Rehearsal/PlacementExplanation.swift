import Balancing
import Model
import Planning
import Platform
import Scheduler
import Store

/// Says why the tasks of a service are where they are, or nowhere.
struct PlacementExplanation {
    enum Limits {
        /// Tasks that are listed.
        static let tasks = 100
    }

    private let view: AccessView
    private let service: Service
    /// The task that was asked for; nil if it was the service.
    private let task: ClusterTask?
    private var snapshot: Snapshot { view.snapshot }

    /// - Parameter reference: a service or a task by name (`web.1`, `agent.host2`), ID or the beginning of the ID.
    /// - Throws: `Refusal` where there is none, or where there are several.
    init(_ view: AccessView, _ reference: String) throws {
        self.view = view
        if let service = try? view.find(Service.self, reference) {
            (self.service, task) = (service, nil)
            return
        }
        let task = try Self.task(reference, view)
        guard let service = view.snapshot.get(Service.self, task.serviceID), view.shows(service) else {
            throw Refusal(.notFound, "the service of task \(reference) was removed")
        }
        (self.service, self.task) = (service, view.redacting(task))
    }

    private static func task(_ reference: String, _ view: AccessView) throws -> ClusterTask {
        // Names of both services and nodes may have dots.
        let start = reference.utf8.prefix(ServiceValidation.Limits.nameBytes + 1)
        for dot in start.indices where start[dot] == UInt8(ascii: ".") {
            guard let service = try? view.find(Service.self, String(reference[..<dot])) else { continue }
            let place = String(reference[dot...].dropFirst())
            let tasks = view.snapshot.tasks(ofService: service.id).filter { task in
                if let slot = task.slot { return slot == Int(place) }
                guard let nodeID = task.nodeID else { return false }
                return nodeID == place || view.snapshot.get(Node.self, nodeID)?.description.hostname == place
            }
            // After a blue-green rollback, the newest task is one that was given up.
            let age = { (task: ClusterTask) in (task.desiredState <= .running ? 1 : 0, task.createdAt, task.id) }
            if let task = tasks.max(by: { age($0) < age($1) }) { return task }
        }
        do { return try view.find(ClusterTask.self, reference) } catch let refusal as Refusal {
            guard refusal.code == .notFound else { throw refusal }
            throw Refusal(.notFound, "there is no service or task \(reference)")
        }
    }

    /// - Parameter scalingNotes: the autoscaler's present reason for each number of replicas, by service ID.
    func report(scalingNotes: [String: String] = [:]) throws -> PlacementReport {
        let context = PlacementContext(snapshot)
        let all = snapshot.tasks(ofService: service.id).map(view.redacting).sorted {
            ($0.slot ?? 0, $0.id) < ($1.slot ?? 0, $1.id)
        }
        let wanted = task.map { [$0] } ?? all.filter { $0.desiredState <= .running }
        return PlacementReport(
            serviceID: service.id, serviceName: service.spec.name ?? service.id,
            priority: context.priority(of: service.id), taskName: task?.placeName(in: snapshot),
            tasks: wanted.prefix(Limits.tasks).map(place), nodes: try verdicts(context),
            sections: sections(wanted, all, scalingNotes[service.id]).filter { !$0.lines.isEmpty })
    }

    private func place(_ task: ClusterTask) -> PlacementReport.Place {
        PlacementReport.Place(
            id: task.id, name: task.placeName(in: snapshot), state: task.status.state,
            node: task.status.state < .assigned ? nil : task.nodeID.map(name),
            reason: task.status.error)
    }

    private func name(_ nodeID: String) -> String {
        snapshot.get(Node.self, nodeID)?.description.hostname ?? nodeID
    }

    // MARK: Nodes

    private func verdicts(_ context: PlacementContext) throws -> [PlacementReport.Verdict] {
        let nodes = view.all(Node.self)
        // A main task is examined with its members' room, and a member takes the room that is kept for it.
        let rooms = service.spec.group == nil ? context.keptRoom(in: snapshot) : []
        let kept = Dictionary(grouping: rooms.filter { $0.mainTaskID != task?.id }, by: \.nodeID)
        let loads = nodes.map { node in
            var load = snapshot.load(of: node) { $0.id != task?.id }
            for room in kept[node.id] ?? [] { load.reserved = load.reserved + room.reservation }
            return load
        }
        // With one slot, the next task of the service is the next one of that slot.
        let slot =
            service.spec.hasOneSlot
            ? snapshot.tasks(ofService: service.id).last { $0.desiredState <= .running }?.slot : nil
        let examined = task ?? service.example(slot: slot)
        let volumes = context.volumes(of: examined)
        let data = volumes.map { VolumeHome($0, snapshot).records } ?? []
        var pending = context.pending(examined)
        pending.nodeID = nil
        let restart =
            task ?? snapshot.tasks(ofService: service.id).last { $0.slot == slot && $0.desiredState <= .running }
        if let restart {
            pending.failures = SlotHistory(of: [restart], in: snapshot).failures[restart.id] ?? SlotFailures()
        }
        pending.isBoundToData = !data.isEmpty && volumes?.isBinding == true
        let found: [NodeVerdict]
        do { found = try Scheduler.examine(pending, on: loads) } catch {
            throw Refusal(.invalid, "\(error)")
        }
        let mayDisplace = context.mayDisplace(service.id) && found.allSatisfy { $0.rank == nil }
        return zip(nodes, zip(loads, found)).map { node, examined in
            let (load, verdict) = examined
            var reasons = verdict.rank == nil ? verdict.objections : verdict.merits
            if mayDisplace, let reason = reasonNotToDisplace(for: pending, on: load, context) { reasons.append(reason) }
            var rank = verdict.rank
            if data.contains(where: { $0.nodeID == node.id }), !data.contains(where: { $0.state == .missing }) {
                reasons.insert("has the data of its volumes", at: 0)
                if pending.isBoundToData, rank != nil { rank = 1 }
            } else if pending.isBoundToData {
                (rank, reasons) = (nil, ["does not have the volume \(VolumeWait.names(data))"])
            }
            return PlacementReport.Verdict(
                nodeID: node.id, node: node.description.hostname, rank: rank, reasons: reasons)
        }.sorted { ($0.rank ?? .max, $0.node, $0.nodeID) < ($1.rank ?? .max, $1.node, $1.nodeID) }
    }

    /// Says that too many tasks of lower priority would have to stop on the node; nil if that is not the obstacle.
    private func reasonNotToDisplace(for pending: PendingTask, on load: NodeLoad, _ context: PlacementContext)
        -> String?
    {
        let displacement = Scheduler.displacement(for: pending, on: [load], most: .max) { nodeID in
            DisplacementPass.tenants(of: nodeID, below: service.id, context, snapshot)
        }
        let most = DisplacementPass.Limits.forOne
        guard let count = displacement?.taskIDs.count, count > most else { return nil }
        return "\(count) tasks of lower priority would have to stop, and one task displaces at most \(most)"
    }

    // MARK: Further reasons

    private var need: String {
        guard let peak = snapshot.learnedUsage(of: service.id) else {
            let guess = Need(service.spec.taskTemplate.resources, peak: nil).expected
            return "not measured yet, so \(Amount.memory(guess.memoryBytes)) of memory are assumed"
        }
        return
            "\(Amount.memory(peak.memoryBytes)) of memory and \(Amount.cpus(milli: peak.milliCPUs)) CPUs, by its peaks"
    }

    private func sections(_ wanted: [ClusterTask], _ all: [ClusterTask], _ scalingNote: String?) -> [PlacementReport
        .Section]
    {
        var causes: [String: Int] = [:]
        for task in wanted where task.status.state < .assigned {
            causes[task.status.error ?? "just created", default: 0] += 1
        }
        let waiting = causes.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { reason, count in
            "\(count) \(count == 1 ? "task" : "tasks"): \(reason)"
        }
        let displaced = all.filter { $0.status.reason == .displaced }
            .filter { task == nil || $0.slot == task?.slot }
            .map { "\($0.placeName(in: snapshot)) on \(name($0.nodeID ?? "")) was \($0.status.error ?? "")" }
        let moves = wanted.first { $0.status.state == .pending }.map {
            RebalancePlan.moves(makingRoomFor: $0, snapshot)
        }
        let scaled = (service.scaling?.decisions ?? []).map { "\($0.at): \($0.from) to \($0.to), \($0.reason)" }
        let status = service.updateStatus.map { "\($0.state): \($0.message ?? "")" }
        let sections: [PlacementReport.Section] = [
            .init("Resources needed by one task", [need]),
            // The list of tasks has the reasons too, unless it is cut.
            .init("Waiting", wanted.count > Limits.tasks ? waiting : []),
            .init(
                "Tasks that could move and free capacity (clusterctl rebalance)",
                (moves ?? []).map { "\($0.taskName) from \(name($0.from)) to \(name($0.to))" }),
            .init("Displaced by tasks of higher priority", displaced),
            .init("Last update", [status].compactMap(\.self)),
            .init("Automatic scaling", service.spec.isScaled ? [scalingNote ?? ""].filter { !$0.isEmpty } : []),
            .init("Changes of the number of replicas", scaled),
        ]
        return sections.map { .init($0.title, $0.lines.map { view.redacting(in: $0) }) }
    }
}
