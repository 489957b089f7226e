import HTTP
import Model
package import Platform
package import Store
import Synchronization

/// The leader's part in making managers and workers of nodes: takes the steps of `RolePlan`, and forgets nodes that were let in
/// and never came.
package final class RoleLoop: Sendable {
    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource
    let dispatcher: Dispatcher
    let members: any MemberGroup

    enum Limits {
        /// A cluster may have thousands of nodes that join one after the other.
        static let rest = ControlLoop.Rest.times(20, within: .milliseconds(100)...(.seconds(2)))
        /// Between two rounds without a change of a node. The Raft group is no table, so its changes wake nobody.
        static let groupCheck: Duration = .seconds(10)
        /// A node is told again after so many looks.
        static let looksBetweenWords = 20
        /// After an admission that failed.
        static let retry: Duration = .seconds(2)
        /// For a node that was let in, until it registers: beyond it its join has failed.
        static let arrival: Duration = .seconds(120)
    }

    /// Why the last admission of each node failed, so that a reason is logged once.
    private let failures = Mutex<[String: String]>([:])
    private let log = Logger("roles")

    package init(
        store: Store, proposer: any Proposer, clock: any TimeSource, dispatcher: Dispatcher, members: any MemberGroup
    ) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.dispatcher = dispatcher
        self.members = members
    }

    /// Until the task is cancelled: the term's end.
    package func run() async {
        var words = RenewalWords(looksBetween: Limits.looksBetweenWords)
        var reasons: [String: String] = [:]
        var firstSeen: [String: Duration] = [:]
        let loop = ControlLoop(
            to: "change the managers", on: clock, rest: Limits.rest,
            retry: Backoff(from: .milliseconds(500), to: .seconds(1)))
        let admissions = KeyedJobs<String>(waking: loop.signal)
        await loop.run(watching: [Node.self, Cluster.self], in: store) {
            let snapshot = store.snapshot
            let group = await members.members()
            guard snapshot.count(Cluster.self) > 0 else { return nil }
            let nodeIDs = Set(group.compactMap(\.nodeID)).union(snapshot.nodesWithRoleToPlan.map(\.id))
            let plan = RolePlan(nodeIDs.sorted().compactMap { snapshot.get(Node.self, $0) }, group)
            await words.tell(plan.asked, by: dispatcher)
            await forget(plan.silent, &firstSeen)
            try await changeGroup(plan, &reasons, admissions)
            return plan.steps.isEmpty && plan.silent.isEmpty ? Limits.groupCheck : .zero
        }
        await admissions.stop()
    }

    /// Makes one change of the group's members. Admissions wait for a node to catch up, so they run beside it.
    private func changeGroup(_ plan: RolePlan, _ reasons: inout [String: String], _ admissions: KeyedJobs<String>)
        async throws
    {
        var waiting: [String: String] = [:]
        var change: RolePlan.Step?
        for step in plan.steps {
            switch step {
            case .ask: break
            case .admit(let nodeID, let incarnation, let address):
                admissions.start(nodeID) { await self.admit(nodeID, incarnation, address, isNew: true) }
            case .move(let nodeID, let incarnation, let address):
                admissions.start(nodeID) { await self.admit(nodeID, incarnation, address, isNew: false) }
            case .wait(let nodeID, let reason):
                waiting[nodeID] = reason
                if reasons[nodeID] != reason {
                    log.warning("cannot take a manager out of the Raft group yet", ["node": nodeID, "reason": reason])
                }
            case .expel, .handOver, .retire, .renew: change = change ?? step
            }
        }
        reasons = waiting
        if let change, !Task.isCancelled { try await take(change) }
    }

    private func take(_ step: RolePlan.Step) async throws {
        switch step {
        case .expel(let place, let nodeID):
            try await members.removeMember(place: place)
            log.info("removed a manager from the Raft group", ["node": nodeID ?? "unknown", "place": place])
        case .renew(let place, let nodeID, let incarnation):
            // First, because the write may need the smaller quorum. A next leader admits the member again, and finds it outdated.
            try await members.removeMember(place: place)
            try await store.update(through: proposer, at: clock.wall) { transaction in
                guard var node = transaction.get(Node.self, nodeID), node.incarnation ?? 0 == incarnation else {
                    return
                }
                node.incarnation = incarnation + 1
                node.role = .manager
                try transaction.put(node)
            }
            log.warning("a manager has an older disk, and returns as a new member", ["node": nodeID])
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
    }

    /// - Parameter isNew: false for a manager that has moved to the address.
    private func admit(_ nodeID: String, _ incarnation: UInt32, _ address: String, isNew: Bool) async {
        do {
            try await members.addMember(nodeID: nodeID, incarnation: incarnation, address: address)
            failures.withLock { $0[nodeID] = nil }
            log.info(
                isNew ? "a node is now a manager" : "a manager has moved to another address",
                ["node": nodeID, "address": address])
        } catch {
            let previous = failures.withLock { $0.updateValue("\(error)", forKey: nodeID) }
            if previous != "\(error)" {
                log.info(
                    isNew ? "cannot promote a node yet" : "cannot note the new address of a manager yet",
                    ["node": nodeID, "address": address, "error": "\(error)"])
            }
            // The job keeps the node's key meanwhile, so that the next attempt waits. The first one often comes just before the node listens.
            try? await clock.sleep(for: previous == nil ? Limits.retry / 10 : Limits.retry)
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
