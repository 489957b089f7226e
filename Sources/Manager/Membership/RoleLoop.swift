internal import HTTP
internal import Model
internal import Platform
internal import Store
internal import Synchronization

/// The leader's part in making managers and workers of nodes: takes the steps of `RolePlan`, and forgets nodes that were let in
/// and never came.
struct RoleLoop: Sendable {
    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource
    let dispatcher: Dispatcher
    let members: any MemberGroup

    enum Limits {
        /// Between two looks.
        static let interval: Duration = .milliseconds(100)
        /// The pause is at least so many times as long as a look at all nodes: they may come by the thousands, one after the other.
        static let share = 20
        /// And no longer than this for that reason: the machine itself may have stood still.
        static let longestPause: Duration = .seconds(2)
        /// A node is told again after so many looks.
        static let looksBetweenWords = 20
        /// After an attempt that failed.
        static let retry: Duration = .seconds(2)
        /// For a node that was let in, until it registers: beyond it its join has failed.
        static let arrival: Duration = .seconds(120)
    }

    /// Changes that are under way, and those that wait.
    private final class Progress: Sendable {
        struct State {
            var admitting: Set<String> = []
            var retryAt: [String: Duration] = [:]
            /// Why the last attempt failed.
            var failures: [String: String] = [:]
        }
        let state = Mutex(State())

        /// False while the node is being admitted, or failed to be a moment ago.
        func begin(_ nodeID: String, at now: Duration) -> Bool {
            state.withLock { state in
                guard now >= state.retryAt[nodeID] ?? .zero else { return false }
                return state.admitting.insert(nodeID).inserted
            }
        }

        /// True if the failure is news.
        func end(_ nodeID: String, failure: String? = nil, retryAt: Duration? = nil) -> Bool {
            state.withLock { state in
                state.admitting.remove(nodeID)
                state.retryAt[nodeID] = retryAt
                defer { state.failures[nodeID] = failure }
                return state.failures[nodeID] != failure
            }
        }
    }

    private let progress = Progress()
    private let log = Logger("roles")

    init(
        store: Store, proposer: any Proposer, clock: any TimeSource, dispatcher: Dispatcher, members: any MemberGroup
    ) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.dispatcher = dispatcher
        self.members = members
    }

    /// Until the task is cancelled: the term's end.
    func run() async {
        await withDiscardingTaskGroup { group in
            var words = RenewalWords(looksBetween: Limits.looksBetweenWords)
            var reasons: [String: String] = [:]
            var firstSeen: [String: Duration] = [:]
            /// Nodes alone matter, not the tasks that change all the time.
            var settled: (nodes: UInt64, group: [GroupMember])?
            var pause = Limits.interval
            while !Task.isCancelled {
                try? await clock.pause(for: pause)
                let snapshot = store.snapshot
                let now = await members.members()
                let nodes = snapshot.stamp(of: Node.self)
                if let settled, settled.nodes == nodes, settled.group == now { continue }
                guard !Task.isCancelled, snapshot.count(Cluster.self) > 0 else { continue }
                let begin = clock.monotonic
                let places = Set(now.compactMap(\.nodeID))
                let plan = RolePlan(snapshot.all(Node.self) { $0.hasRoleToPlan || places.contains($0.id) }, now)
                pause = max(Limits.interval, min((clock.monotonic - begin) * Limits.share, Limits.longestPause))
                settled = plan.steps.isEmpty && plan.silent.isEmpty ? (nodes, now) : nil
                await words.tell(plan.asked, by: dispatcher)
                await changeGroup(plan, &reasons, &group)
                await forget(plan.silent, &firstSeen)
            }
        }
    }

    /// One change of who is in the group at a time; admissions, which wait for a node to catch up, go on beside it.
    private func changeGroup(
        _ plan: RolePlan, _ reasons: inout [String: String], _ group: inout DiscardingTaskGroup
    ) async {
        var waiting: [String: String] = [:]
        var hasChanged = false
        for step in plan.steps where !Task.isCancelled {
            switch step {
            case .ask: break
            case .admit(let nodeID, let incarnation, let address):
                guard progress.begin(nodeID, at: clock.monotonic) else { continue }
                group.addTask { await admit(nodeID, incarnation, address, isNew: true) }
            case .move(let nodeID, let incarnation, let address):
                guard progress.begin(nodeID, at: clock.monotonic) else { continue }
                group.addTask { await admit(nodeID, incarnation, address, isNew: false) }
            case .wait(let nodeID, let reason):
                waiting[nodeID] = reason
                if reasons[nodeID] != reason {
                    log.warning("cannot demote a node yet", ["node": nodeID, "reason": reason])
                }
            case .expel, .handOver, .retire:
                guard !hasChanged else { continue }
                hasChanged = true
                await take(step)
            }
        }
        reasons = waiting
    }

    private func take(_ step: RolePlan.Step) async {
        do {
            switch step {
            case .expel(let place, let nodeID):
                try await members.removeMember(place: place)
                log.info("removed a manager from the Raft group", ["node": nodeID ?? "unknown", "place": place])
            case .handOver(let nodeID):
                log.info("transferring the leadership before this manager is demoted", ["next": nodeID])
                try await members.transferLeadership(to: nodeID)
            case .retire(let nodeID):
                try await store.update(through: proposer, at: clock.wall) { transaction in
                    guard var node = transaction.get(Node.self, nodeID), node.spec.role == .worker else { return }
                    node.role = .worker
                    try transaction.put(node)
                }
                log.info("a manager is now a worker", ["node": nodeID])
            case .ask, .admit, .move, .wait: break
            }
        } catch {
            log.warning("cannot change the managers yet", ["step": "\(step)", "error": "\(error)"])
            try? await clock.pause(for: Limits.interval * 5)
        }
    }

    /// - Parameter isNew: false for a manager that has moved to the address.
    private func admit(_ nodeID: String, _ incarnation: UInt32, _ address: String, isNew: Bool) async {
        do {
            try await members.addMember(nodeID: nodeID, incarnation: incarnation, address: address)
            _ = progress.end(nodeID)
            log.info(
                isNew ? "a node is now a manager" : "a manager has moved to another address",
                ["node": nodeID, "address": address])
        } catch {
            let retryAt = clock.monotonic + Limits.retry
            if progress.end(nodeID, failure: "\(error)", retryAt: retryAt) {
                log.info(
                    isNew ? "cannot promote a node yet" : "cannot note the new address of a manager yet",
                    ["node": nodeID, "address": address, "error": "\(error)"])
            }
        }
    }

    /// Nodes that were let in and never registered: whoever asked for it has been told that it failed, or is gone.
    private func forget(_ silent: [String], _ firstSeen: inout [String: Duration]) async {
        firstSeen = firstSeen.filter { silent.contains($0.key) }
        for nodeID in silent {
            let first = firstSeen[nodeID] ?? clock.monotonic
            firstSeen[nodeID] = first
            guard clock.monotonic - first > Limits.arrival else { continue }
            do {
                try await store.update(through: proposer, at: clock.wall) { transaction in
                    guard let node = transaction.get(Node.self, nodeID), node.status.reason == .joined else {
                        return
                    }
                    try CertificatePolicy.remove(nodeID, in: &transaction)
                }
                log.warning("removed a node that never finished joining", ["node": nodeID])
            } catch {
                log.warning("cannot remove a node that never finished joining", ["node": nodeID, "error": "\(error)"])
            }
        }
    }
}

extension RolePlan {
    fileprivate var asked: [String] {
        steps.compactMap { step in
            if case .ask(let nodeID) = step { nodeID } else { nil }
        }
    }
}

/// Tells nodes to ask for a certificate, again after a while where nothing came of it.
struct RenewalWords {
    private let looksBetween: Int
    private var told: [String: Int] = [:]
    private var look = 0

    init(looksBetween: Int) { self.looksBetween = looksBetween }

    mutating func tell(_ nodeIDs: [String], by dispatcher: Dispatcher) async {
        look += 1
        told = told.filter { nodeIDs.contains($0.key) }
        for nodeID in nodeIDs where look - (told[nodeID] ?? -looksBetween) >= looksBetween {
            guard let connection = await dispatcher.connection(of: nodeID) else { continue }
            told[nodeID] = look
            try? await connection.send(.renewCertificate)
        }
    }
}
