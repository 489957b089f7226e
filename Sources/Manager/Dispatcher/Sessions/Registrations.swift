import HTTP
import Model
import Planning
import Platform
import Store

/// What nodes say of themselves when they come, written into their objects. Thousands come to a new leader at once: those that come while
/// others are written are written together.
actor Registrations {
    enum Limits {
        /// Of what a node says is wrong with it.
        static let problemCharacters = 500
        static let conditions = 16
        static let conditionKindBytes = 32
        static let abilities = 64
        static let abilityBytes = 32
        static let batch = Command.writesLimit
    }

    private struct Entry {
        let nodeID: String
        let registration: Registration
        let done: CheckedContinuation<Void, any Error>
    }

    private let store: Store
    private let proposer: any Proposer
    private let clock: any TimeSource
    private var waiting: [Entry] = []
    private var isWriting = false

    init(store: Store, proposer: any Proposer, clock: any TimeSource) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
    }

    /// How many wait for their turn to be written.
    var waitingCount: Int { waiting.count }

    /// Returns once the registration is stored. The node is ready from then on, unless its daemon stops.
    func write(_ registration: Registration, of nodeID: String) async throws {
        try await withCheckedThrowingContinuation { done in
            waiting.append(Entry(nodeID: nodeID, registration: registration, done: done))
            guard !isWriting else { return }
            isWriting = true
            // Ends when nobody waits.
            Task { await self.writeAll() }
        }
    }

    private func writeAll() async {
        while !waiting.isEmpty {
            let batch = Array(waiting.prefix(Limits.batch))
            waiting.removeFirst(batch.count)
            await write(batch)
        }
        isWriting = false
    }

    private func write(_ batch: [Entry]) async {
        do {
            try await store.update(through: proposer, at: clock.wall) { transaction in
                for entry in batch { try Self.write(entry.registration, of: entry.nodeID, to: &transaction) }
            }
            for entry in batch { entry.done.resume() }
        } catch let error where batch.count > 1 && !(error is HTTPError) {
            // The managers are there. One node may say too much, or be changed by others all the time: the rest can be written.
            for entry in batch { await write([entry]) }
        } catch {
            for entry in batch { entry.done.resume(throwing: error) }
        }
    }

    private static func write(
        _ registration: Registration, of nodeID: String, to transaction: inout Transaction
    ) throws {
        guard var node = transaction.get(Node.self, nodeID) else { return }
        let largest = max(node.previousMemory ?? 0, node.description.memoryForContainers)
        node.description = registration.description
        // Memory that the host no longer has cannot be promised to anybody.
        let previous = min(largest, node.description.resources.memoryBytes ?? 0)
        node.previousMemory = previous > node.description.memoryForContainers ? previous : nil
        node.dataPathAddress = registration.dataPathAddress
        if let address = registration.clusterAddress, SocketAddress.parse(address) != nil {
            node.clusterAddress = address
            node.status.address = Admission.host(of: address, registration.description)
        }
        node.problem = registration.problem.map { String($0.prefix(Limits.problemCharacters)) }
        node.hasFullDisk = registration.hasFullDisk == true
        node.conditions = limited(registration.conditions ?? [])
        node.isShuttingDown = registration.isShuttingDown == true ? true : nil
        if let role = registration.role { node.note(certifiedRole: role, incarnation: registration.incarnation ?? 0) }
        if let expiry = registration.certificateExpiry { node.certificate?.expiresAt = expiry }
        let abilities = registration.allAbilities.filter { $0.rawValue.utf8.count <= Limits.abilityBytes }
        node.note(abilities: Array(abilities.prefix(Limits.abilities)))
        node.status.state = registration.isStopping == true ? .unknown : .ready
        node.status.note(registration.isStopping == true ? .daemonStopped : nil)
        try transaction.put(node)
    }

    /// The conditions within the limits, one of each kind; nil for none.
    static func limited(_ conditions: [NodeCondition]) -> [NodeCondition]? {
        var kinds: Set<NodeCondition.Kind> = []
        let kept = conditions.prefix(Limits.conditions).filter {
            $0.kind.rawValue.utf8.count <= Limits.conditionKindBytes && kinds.insert($0.kind).inserted
        }.map { NodeCondition($0.kind, message: String($0.message.unicodeScalars.prefix(Limits.problemCharacters))) }
        return kept.isEmpty ? nil : kept
    }
}
