import Model
import Platform
import Raft
import Store

@testable import Backups
@testable import DataPlanning
@testable import Engine
@testable import ManagerTestSupport
@testable import Planning

/// Moves, drains, backups, restores and drills, as users ask for them.
extension ControlPlaneSimulation {
    /// The agent of a node, for a call from another machine.
    func volumes(of nodeID: String, from caller: String) throws -> MachineVolumes {
        guard delay(between: caller, nodeID) != nil,
            let volumes = nodes.first(where: { $0.id == nodeID })?.life?.volumes
        else { throw EngineError(.runtime, "\(nodeID) does not answer") }
        return volumes
    }

    // MARK: Before the faults

    /// Makes a first backup, so that restores and drills have one.
    func setUpBackups() throws {
        write("set up backups") { try $0.put(BackupConfiguration.example(at: $0.now)) }
        try run(for: .seconds(1))
        try backUpCompletely()
    }

    // MARK: During the faults

    func dataCommand() {
        let snapshot = state.snapshot
        let nodeID = pick(nodes)?.id ?? ""
        switch random.below(12) {
        case 0, 1, 2: backUp()
        case 3, 4, 5:
            let bound = snapshot.all(ClusterVolume.self) { !$0.slots.isEmpty && $0.volume.drillID == nil }
            if let record = pick(bound) { move(record.volume.name, to: nodeID) }
        case 6: drain(nodeID)
        case 7, 8:
            guard let row = pick(snapshot.all(VolumeBackup.self) { !$0.slots.isEmpty }) else { return }
            let request = OperationRequest(target: random.below(2) == 0 ? nodeID : nil)
            operate("restore \(row.volume.name) on \(request.target ?? "its node")") {
                try RestorePlan(row, request, $0).operations
            }
        case 9: restoreShop()
        default:
            guard random.below(4) == 0, let id = snapshot.drills.first(where: { $0.outcome == nil })?.id else {
                return drill(pick([WorkloadService.shopDatabase, .collector])?.stack)
            }
            write("cancel the drill \(id)") { try DrillRules.cancel(id, in: &$0) }
        }
    }

    private func backUp() {
        let id = hexadecimalID(bytes: 5)
        write("begin the backup \(id)") { transaction in
            // The product's ID does not follow the seed.
            var trial = transaction
            try BackupLoop.begin(in: &trial, volumeID: nil)
            try transaction.put(ClusterBackup(id: id, at: transaction.now))
        }
    }

    private func move(_ name: String, to nodeID: String?) {
        operate("move \(name) to \(nodeID ?? "any node")") {
            [try $0.move(try $0.record(named: name, on: nil, for: .write), OperationRequest(target: nodeID))]
        }
    }

    /// As `node drain --move-volumes` does.
    private func drain(_ nodeID: String) {
        write("drain \(nodeID) with its volumes") { [identifiers] transaction in
            guard var node = transaction.get(Node.self, nodeID) else { return }
            node.spec.availability = .drain
            try transaction.put(node)
            for record in Self.rules(transaction, identifiers).groupsKeeping(tasksOn: node) {
                try transaction.put(try Self.rules(transaction, identifiers).unnamedMove(record, OperationRequest()))
            }
        }
    }

    private func restoreShop() {
        let scope = BackupScope(stack: WorkloadService.shopDatabase.stack, service: nil)
        operate("restore the shop") { try RestorePlan(scope, from: nil, OperationRequest(), $0).operations }
    }

    private func drill(_ stack: String?) {
        let id = hexadecimalID(bytes: DrillName.idBytes)
        write("begin the drill \(id) of \(stack ?? "")") {
            _ = try DrillRules.begin(DrillRequest(stack: stack), in: &$0) { id }
        }
    }

    private func operate(_ what: String, _ make: @escaping @Sendable (OperationRules) throws -> [VolumeOperation]) {
        write(what) { [self] transaction in
            for operation in try make(Self.rules(transaction, identifiers)) {
                if operation.course.origin == .backup { volumes.requestedRestores.insert(operation.id) }
                try transaction.put(operation)
            }
        }
    }

    private static func rules(_ transaction: Transaction, _ identifiers: SeededIdentifiers) -> OperationRules {
        OperationRules(view: AccessView(whole: transaction.snapshot), now: transaction.now, identifiers: identifiers)
    }

    private func hexadecimalID(bytes: Int) -> String { Digest.hex(Digest.sha256(identifiers.next()).prefix(bytes)) }

    // MARK: After the faults

    /// An operation, a backup or a drill that has not ended, or something that it has left; nil if there is none.
    func dataDifference() -> String? {
        let snapshot = state.snapshot
        if let open = snapshot.operations.first(where: { !snapshot.isSettled($0) }) {
            return "the \(open.course.name) \(open.id) stays \(open.phase)"
        }
        if let open = snapshot.backups.first(where: { $0.phase == .running }) {
            return "the backup \(open.id) does not end"
        }
        if let open = snapshot.drills.first(where: { !$0.hasEnded }) {
            return "the drill \(open.id) stays \(open.phase)"
        }
        return snapshot.drillObjects.first.map { "a drill has left \($0)" } ?? volumes.difference
    }

    /// Without faults, a move, a backup, a drill and a restore all succeed.
    func exerciseData() throws {
        try expect(.volumeMoved) { move(WorkloadKind.shopVolume, to: nil) }
        try backUpCompletely()
        try expect(.drillPassed) { drill(WorkloadService.shopDatabase.stack) }
        try expect(.restoredInPlace) { restoreShop() }
    }

    private func backUpCompletely() throws { try expect(.backupComplete) { backUp() } }

    private func expect(_ milestone: Milestone, after command: () -> Void) throws {
        let count = milestones[milestone]
        command()
        try wait(atMost: .seconds(120)) {
            milestones[milestone] == count ? "\(milestone) does not happen without faults" : difference(withJobs: false)
        }
    }
}
