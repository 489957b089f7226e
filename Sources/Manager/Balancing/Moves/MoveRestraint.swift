package import Model
import Planning
package import Platform
import Store

/// The rules that only automatic moves follow. They keep these moves few and safe, because nobody has looked at their plan.
struct MoveRestraint {
    enum Limits {
        /// How long a task has run before it moves, and a node has taken tasks before it gets one.
        static let settling: Duration = .seconds(180)
        /// How long a slot stays after a move, unless its node has a condition.
        static let rest: Duration = .seconds(3600)
        /// How long a slot does not return to a node that it has left, and a service avoids one where a move has failed.
        static let memory: Duration = .seconds(86_400)
        static let rememberedMoves = 200
    }

    private let snapshot: Snapshot
    private let groups: ServiceGroups
    private let now: Timestamp
    private let history: [String: [TaskMove]]
    private let settledNodeIDs: Set<String>

    init(_ snapshot: Snapshot, _ rebalance: Rebalance, settledNodeIDs: Set<String>, at now: Timestamp) {
        self.snapshot = snapshot
        self.now = now
        self.settledNodeIDs = settledNodeIDs
        groups = ServiceGroups(snapshot)
        history = Dictionary(grouping: rebalance.recentMoves(at: now), by: \.serviceID)
    }

    /// Whether the service has no task that serves while one of them moves.
    func hasGap(_ service: Service) -> Bool {
        guard !Succession.movesStartFirst(service, groups, snapshot) else { return false }
        return snapshot.taskSet(ofService: service.id).tasks.lazy.filter(\.isServing).prefix(2).count { _ in true } < 2
    }

    /// - Parameter cause: nil for a move that spreads replicas or makes room.
    func allows(_ task: ClusterTask, of service: Service, for cause: NodeStrain.Cause?) -> Bool {
        if cause != .condition {
            let name = task.placeName(in: snapshot)
            let hasMoved = history[service.id]?.contains {
                $0.taskName == name && now - ($0.startedAt ?? now) < Limits.rest
            }
            // Moving a leader would reset all connections to its service.
            guard hasMoved != true, now - task.createdAt >= Limits.settling, !task.claimsLeadership else {
                return false
            }
        }
        // Clients reach a port of the host by the node's address.
        guard !service.spec.isOneTimeCommand, task.hostPorts.isEmpty, !groups.keepsData(task, snapshot) else {
            return false
        }
        // If the successor fails after the old task has stopped, only a restart brings the service back.
        guard
            service.spec.taskTemplate.wantsRestart(after: .failed)
                || Succession.movesStartFirst(service, groups, snapshot)
        else { return false }
        return cause == .memory || cause == .condition || !hasGap(service)
    }

    /// The nodes to which the task may go.
    func targets(for task: ClusterTask) -> Set<String> {
        let name = task.placeName(in: snapshot)
        let barred = (history[task.serviceID] ?? []).compactMap { move -> String? in
            // A task without a health check can fail a moment after its move is done.
            let successor = move.successorID.flatMap { snapshot.get(ClusterTask.self, $0) }
            let hasFailed = successor.map { RestartPolicy.hasEnded($0) && RestartPolicy.endedSoon($0) } ?? false
            if move.isTargetAtFault == true || hasFailed { return move.to }
            return move.state == .done && move.taskName == name ? move.from : nil
        }
        return settledNodeIDs.subtracting(barred)
    }
}

extension Rebalance {
    /// Starts a run. The last one must be over.
    package mutating func begin(_ planned: [TaskMove], at now: Timestamp) {
        let recent = recentMoves(at: now)
        history = recent.isEmpty ? nil : recent
        moves = planned
    }

    /// The moves of the last day, each with a time.
    fileprivate func recentMoves(at now: Timestamp) -> [TaskMove] {
        let last = moves.map { move in
            var move = move
            move.startedAt = move.startedAt ?? updatedAt
            return move
        }
        let recent = ((history ?? []) + last).filter { now - ($0.startedAt ?? .zero) < MoveRestraint.Limits.memory }
        return Array(recent.suffix(MoveRestraint.Limits.rememberedMoves))
    }
}
