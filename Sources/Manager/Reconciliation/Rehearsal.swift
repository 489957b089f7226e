import Model
import Planning
package import Platform
package import Store
import Synchronization

/// Runs the real planners on a copy of the state, with nodes that do at once what they are told. Nothing is written.
package struct Rehearsal {
    /// IDs for new tasks, in the order of their creation.
    package final class Identifiers: IdentifierSource {
        private let count = Atomic(0)

        package init() {}

        package func next() -> String { "planned\(count.add(1, ordering: .relaxed).newValue)" }
    }

    private enum Limits {
        static let rounds = 1_000
    }

    package private(set) var state: Snapshot
    package var now: Timestamp
    /// The tasks that were stopped for others of higher priority.
    package private(set) var displacedTaskIDs: Set<String> = []
    private let begin: Timestamp
    private let identifiers = Identifiers()
    private var reconciler = Reconciler()

    package init(_ snapshot: Snapshot, at now: Timestamp) {
        state = snapshot
        self.now = now
        begin = now
    }

    /// Changes the copy. Returns the number of objects that changed.
    @discardableResult package mutating func change(_ body: (inout Transaction) throws -> Void) rethrows -> Int {
        var transaction = Transaction(state, at: now)
        try body(&transaction)
        state = transaction.snapshot
        return transaction.count
    }

    /// Plans these services, and those whose tasks they displace, until nothing changes. Nodes that are down do nothing.
    package mutating func settle(_ serviceIDs: Set<String>, isCancelled: () -> Bool = { false }) {
        var serviceIDs = serviceIDs
        for _ in 0..<Limits.rounds where !isCancelled() {
            let draft = reconciler.plan(
                state, .services(serviceIDs), triesAll: false, folders: .known, now: now, monotonic: now - begin,
                identifiers: identifiers)
            let all = draft.groups.completing(serviceIDs.sorted())
            let stepped = Self.step(all, in: draft.snapshot, at: now, on: draft.snapshot.isUp)
            state = stepped ?? draft.snapshot
            displacedTaskIDs.formUnion(state.waitingTasks.flatMap { $0.displaces ?? [] })
            serviceIDs.formUnion(displacedTaskIDs.compactMap { state.read(ClusterTask.self, $0, \.serviceID) })
            // So that later tasks are younger.
            now = now + .milliseconds(1)
            if stepped == nil, draft.transaction.isEmpty { return }
        }
    }

    /// The state after the tasks of these services, and those that they displace, did what they were told; nil if none had anything to do.
    ///
    /// - Parameter works: whether the node with this ID does its part.
    package static func step(
        _ serviceIDs: [String], in snapshot: Snapshot, at now: Timestamp, on works: (String) -> Bool = { _ in true }
    ) -> Snapshot? {
        var transaction = Transaction(snapshot, at: now)
        let ending = Set(
            serviceIDs.filter { snapshot.read(Service.self, $0) { $0.spec.group?.role == .before } == true })
        let tasks = serviceIDs.flatMap { snapshot.tasks(ofService: $0) }
        let displaced = tasks.flatMap { $0.displaces ?? [] }.compactMap { snapshot.get(ClusterTask.self, $0) }
        for var task in tasks + displaced where !task.status.state.isTerminal && task.status.state >= .assigned {
            let runs: TaskState = ending.contains(task.serviceID) ? .complete : .running
            let next: TaskState =
                task.desiredState > .running ? .shutdown : task.desiredState == .running ? runs : .ready
            guard next != task.status.state, works(task.nodeID ?? "") else { continue }
            task.status = TaskNote.kept(from: task.status, in: TaskStatus(timestamp: now, state: next))
            try? transaction.put(task)
        }
        return transaction.isEmpty ? nil : transaction.snapshot
    }
}
