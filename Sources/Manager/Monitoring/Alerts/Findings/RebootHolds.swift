import ControlAPI
import Model
import Planning
import Platform
import Store

/// Keeps the expected effects of a planned reboot from raising alerts, until the node is overdue. Listed alerts stay.
///
/// A task that waits for the node holds the alerts of its whole stack, because an application fails while its database is away.
struct RebootHolds {
    private enum Limits {
        /// How long a hold outlasts its cause. Applications have to reconnect, and probes have to pass again.
        static let recovery: Duration = .seconds(60)
        /// How long the planners of a new leader may take to place a task on a node that has registered.
        static let placement: Duration = .seconds(10)
    }

    private enum Subject: Hashable {
        case service(id: String)
        case stack(String)
        case node(id: String)
    }

    private static let serviceKinds = Set([Alert.Kind.serviceDegraded, .serviceRestarting, .routeDown].map(\.rawValue))
    private static let nodeKinds = Set([Alert.Kind.quorumAtRisk, .pathBroken].map(\.rawValue))

    /// When the hold on each subject ends.
    private var ends: [Subject: Timestamp] = [:]
    /// The IDs of the nodes that were rebooting at the last update.
    private var rebooting: Set<String> = []

    /// - Parameter findings: those about the services in the snapshot.
    mutating func update(_ findings: [Finding], in snapshot: Snapshot, _ time: inout SurveyTime) {
        let (now, limits) = (time.now, AlertLimits(snapshot))
        ends = ends.filter { $0.value > now }.mapValues { min($0, now + Limits.recovery) }
        let current = Set(snapshot.all(Node.self) { $0.isShuttingDown == true }.map(\.id))
        for id in rebooting.subtracting(current) { ends[.node(id: id)] = now + Limits.recovery }
        rebooting = current
        var waits: [Subject: Timestamp] = [:]
        for finding in findings where finding.alert.kind == Alert.Kind.serviceDegraded.rawValue {
            guard let service = snapshot.get(Service.self, finding.alert.object.id) else { continue }
            let slots = Slot.group(snapshot.tasks(ofService: service.id))
            guard let end = slots.compactMap({ Self.endOfWait(in: $0, snapshot, limits, &time) }).max() else {
                continue
            }
            let subject = service.spec.stack.map(Subject.stack) ?? .service(id: service.id)
            waits[subject] = max(end, waits[subject] ?? end)
        }
        // A wait that goes on replaces what was held for it before, so that a shorter limit applies at once.
        ends.merge(waits) { _, current in current }
    }

    /// Takes the delay from each finding that a reboot explains, so that it begins no alert.
    func apply(to findings: [Finding], in snapshot: Snapshot, at now: Timestamp) -> [Finding] {
        guard !ends.isEmpty else { return findings }
        return findings.map { finding in
            guard let end = Self.subject(of: finding.alert, snapshot).flatMap({ ends[$0] }), now < end else {
                return finding
            }
            var held = finding
            held.delay = nil
            return held
        }
    }

    private static func subject(of alert: Alert, _ snapshot: Snapshot) -> Subject? {
        let object = alert.object
        switch object.type {
        case "service" where serviceKinds.contains(alert.kind):
            return object.stack.map(Subject.stack) ?? .service(id: object.id)
        case "node" where nodeKinds.contains(alert.kind) && snapshot.isUp(object.id): return .node(id: object.id)
        default: return nil
        }
    }

    /// When the node that a slot waits for is overdue; nil if the slot waits for no reboot.
    private static func endOfWait(in slot: Slot, _ snapshot: Snapshot, _ limits: AlertLimits, _ time: inout SurveyTime)
        -> Timestamp?
    {
        guard let newest = slot.newest, let placed = slot.tasks.last(where: { $0.nodeID != nil }),
            let node = snapshot.get(Node.self, placed.nodeID ?? ""), !node.status.hasLeft,
            !RestartPolicy.hasEnded(placed), !placed.isServing || node.status.state == .down
        else { return nil }
        // The tasks' own times count, so that a new leader does not begin the wait again. A drain creates the successor long before.
        let since = max(newest.createdAt, placed.updatedAt)
        // The only manager leads again when its reboot is over, and has not seen it.
        let mayHaveReturned =
            placed.status.state.isTerminal && node.status.state == .ready && node.keepsBoundTasks
            && node.updatedAt > newest.createdAt && time.isRecent(node.updatedAt, within: Limits.placement)
        return node.isRebooting || mayHaveReturned ? since + limits.with(node.spec.labels).duration(.reboot) : nil
    }
}
