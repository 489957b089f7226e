import Model
import Platform
import Store
import Synchronization

/// A machine that runs with the identity of a node and is not that node: a copy of its disk, or a manager that the cluster was made
/// again without.
public struct ExcludedMachine: Sendable, Hashable {
    /// The time between two of its notices to the leader.
    public static let noticePeriod: Duration = .seconds(10)

    package let nodeID: String
    /// The address that its notices come from.
    package let address: String

    public init(nodeID: String, address: String) {
        self.nodeID = nodeID
        self.address = address
    }
}

/// Two machines with the identity of one node. The one that has the session keeps it while it answers.
extension Dispatcher {
    private enum CopyLimits {
        /// The longest wait for the answer to a challenge. A node that counts as down before loses its session then.
        static let challenge: Duration = .seconds(10)
        static let poll: Duration = .milliseconds(20)
        static let machines = 64
    }

    /// Whether the node's present session belongs to another process that is still running.
    ///
    /// Only the answer to a challenge that was sent after the registration proves that. Earlier messages may have been on their way.
    func isHeldByAnother(_ nodeID: String, than registration: Registration) async throws -> Bool {
        guard let holder = sessions[nodeID], holder.id != registration.formerSession else { return false }
        let (number, since) = holder.challenges.withLock { $0.add(at: clock.monotonic) }
        // A write to a host that is gone may wait. The connection of a host that has rebooted is reset.
        Task { try? await holder.connection.send(.challenge(number)) }
        let hasAnswered = { @Sendable in holder.challenges.withLock { $0.answered >= number } }
        try await clock.poll(every: CopyLimits.poll, within: since + CopyLimits.challenge - clock.monotonic) {
            hasAnswered() || sessions[nodeID]?.id != holder.id
        }
        return hasAnswered()
    }

    /// Tells a machine that another one is running as its node.
    func refuseCopy(of nodeID: String, _ registration: Registration, on connection: any DispatchConnection) async throws
    {
        log.warning("a second machine registers as a node", ["node": nodeID, "at": registration.dataPathAddress])
        try await connection.send(.copy(of: store.snapshot.get(Node.self, nodeID)?.status.address ?? ""))
    }

    /// Records the notice of a machine.
    package func note(_ machine: ExcludedMachine) {
        excluded = excluded.filter { isRecent($0.value) }
        if excluded.count < CopyLimits.machines || excluded[machine] != nil { excluded[machine] = clock.monotonic }
    }

    /// The machines that have sent a notice lately.
    package var excludedMachines: [ExcludedMachine] {
        excluded.filter { isRecent($0.value) }.keys.sorted { ($0.nodeID, $0.address) < ($1.nodeID, $1.address) }
    }

    private func isRecent(_ time: Duration) -> Bool { clock.monotonic - time < ExcludedMachine.noticePeriod * 3 }
}

/// The challenges that one session was sent. Pure.
struct Challenges: Sendable {
    private var sent: UInt64 = 0
    private(set) var answered: UInt64 = 0
    /// When the oldest one without an answer was sent. An agent that registers again does not prolong the wait.
    private var since: Duration?

    mutating func add(at now: Duration) -> (number: UInt64, since: Duration) {
        sent += 1
        let first = since ?? now
        since = first
        return (sent, first)
    }

    mutating func note(answer number: UInt64) {
        answered = max(answered, min(number, sent))
        since = nil
    }
}
