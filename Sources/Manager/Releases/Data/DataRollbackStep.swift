import DataPlanning
import Model
import Planning
import Platform
import Store

/// Takes the data of a rollback one step further. Pure: the release's record says what is left, so any leader can go on.
///
/// All services of the stack are stopped before any data changes, and none starts before all of it has. Otherwise the later image
/// would migrate the restored data again.
struct DataRollbackStep {
    /// After this time, the progress names a task that has not stopped.
    private static let slowStop: Duration = .seconds(5)

    /// How long the tasks may take to stop, and a node to clean up after an operation.
    let timeout: Duration

    /// - Returns: what the rollback does or waits for, as a line for the user.
    /// - Throws: `Refusal` if the rollback has failed.
    func run(_ release: inout StackRelease, in transaction: inout Transaction) throws -> String {
        guard var rollback = release.dataRollback else { return "" }
        let operations = try rollback.operationIDs.map { id in
            guard let operation = transaction.get(VolumeOperation.self, id) else {
                throw Refusal(.notFound, "a restore was lost with the state of the managers")
            }
            if operation.phase == .failed {
                throw Refusal(
                    .invalid, "the restore of \(Self.names([operation])) has failed: \(operation.error ?? "")")
            }
            return operation
        }
        let fetching = operations.filter { !$0.hasCopied }
        if rollback.phase == .fetching, !fetching.isEmpty {
            return "fetching the backup of \(Self.names(fetching))"
        }
        rollback.phase = .replacing
        let line = try replace(&rollback, operations, of: release, in: &transaction)
        release.dataRollback = rollback
        return line
    }

    private func replace(
        _ rollback: inout DataRollback, _ operations: [VolumeOperation], of release: StackRelease,
        in transaction: inout Transaction
    ) throws -> String {
        let rules = OperationRules(
            view: try AccessView(transaction.snapshot, tokenID: release.tokenID), now: transaction.now)
        let isLate = { [now = transaction.now] (since: Timestamp) in now - since > timeout }
        let running = try stop(release.stack, &rollback, rules.view, in: &transaction)
        guard running.isEmpty else {
            // The task of a one-time command is not told to stop. It has as long to end by itself.
            let isTold = { (task: ClusterTask) in task.desiredState > .running }
            if let task = running.first(where: { isLate(isTold($0) ? $0.updatedAt : release.updatedAt) }),
                release.dataRollback?.phase == .replacing
            {
                throw Refusal(.invalid, "the task \(task.slotName) has not stopped")
            }
            let slow = running.filter { transaction.now - $0.updatedAt > Self.slowStop }.map { task in
                task.slotName + (task.nodeID.map { " on \(transaction.snapshot.hostname(of: $0))" } ?? "")
            }
            return "stopping \(release.stack)"
                + (slow.isEmpty ? "" : ": waiting for \(slow.sorted().joined(separator: ", "))")
        }
        for var operation in operations where operation.isHeld == true {
            operation.isHeld = nil
            try transaction.put(operation)
        }
        if operations.contains(where: { $0.phase != .done }) { return "restoring \(Self.names(operations))" }
        guard let place = rollback.snapshots.first else {
            rollback.operationIDs = []
            rollback.phase = .done
            return "the data of \(release.stack) is restored"
        }
        // A node refuses a further operation until it has cleaned up.
        if operations.contains(where: { !transaction.snapshot.isSettled($0) && !isLate($0.updatedAt) }) {
            return "restoring \(Self.names(operations))"
        }
        let next = [try rules.restore(place)].compactMap(\.self)
        for operation in next { try transaction.put(operation) }
        rollback.operationIDs = next.map(\.id)
        rollback.snapshots.removeFirst()
        return "restoring \(Self.names(next))"
    }

    /// Stops the services of a stack, and returns their tasks that still run. A node that is down reports no end of its tasks.
    private func stop(
        _ stack: String, _ rollback: inout DataRollback, _ view: AccessView, in transaction: inout Transaction
    )
        throws -> [ClusterTask]
    {
        let snapshot = view.snapshot
        let services = snapshot.all(Service.self) { $0.spec.stack == stack }
        for var service in services where !service.spec.isStopped && !service.spec.isOneTimeCommand {
            try view.check(.write, service)
            service.spec.isStopped = true
            try transaction.put(service)
            if !rollback.stoppedServiceIDs.contains(service.id) { rollback.stoppedServiceIDs.append(service.id) }
        }
        return services.flatMap { snapshot.tasks(ofService: $0.id) }.filter {
            !$0.status.state.isTerminal && ($0.desiredState <= .running || $0.nodeID.map(snapshot.isUp) == true)
        }
    }

    private static func names(_ operations: [VolumeOperation]) -> String {
        operations.flatMap(\.volumes).map(\.shortName).joined(separator: ", ")
    }

    /// Starts the services that the rollback has stopped, and that its release has not written.
    static func startRest(of release: StackRelease, in transaction: inout Transaction) throws {
        for id in release.dataRollback?.stoppedServiceIDs ?? [] {
            guard var service = transaction.get(Service.self, id), service.spec.isStopped else { continue }
            service.spec.isStopped = false
            try transaction.put(service)
        }
    }

    /// Fails the restores of a rollback that has ended before it let them replace the data.
    static func cancelHeld(by release: StackRelease, in transaction: inout Transaction) throws {
        for id in release.dataRollback?.operationIDs ?? [] {
            guard var operation = transaction.get(VolumeOperation.self, id), operation.isHeld == true,
                !operation.phase.isOver
            else { continue }
            operation.phase = .failed
            operation.error = "its rollback has ended"
            try transaction.put(operation)
        }
    }
}
