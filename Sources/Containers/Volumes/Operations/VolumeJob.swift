import Engine
import Model

/// A piece of work that follows from the leader's orders and from what the node has. Each can be repeated, and cancelled at any point.
enum VolumeJob: Equatable, Sendable {
    /// The node's part in the present phase of an operation.
    case step(VolumeOperation, source: VolumeOrders.Peer?)
    /// Keeps a standby copy up to date.
    case follow(NodeVolume, source: VolumeOrders.Peer)
    case drop(lineage: String)
    /// Sets a volume aside that another node has taken over.
    case yield(name: String)

    /// The jobs of a node, by a key that stays the same while their subject does. Pure.
    static func all(for orders: VolumeOrders, having volumes: [Volume]) -> [String: VolumeJob] {
        var jobs: [String: VolumeJob] = [:]
        for var operation in orders.operations {
            let hasPart =
                operation.phase.isOver
                || operation.targetID == orders.nodeID && [.copying, .finishing].contains(operation.phase)
            guard hasPart, operation.steps[orders.nodeID]?.phase != operation.phase else { continue }
            // The steps of the other node are no reason to begin again.
            (operation.steps, operation.version, operation.updatedAt) = ([:], ObjectVersion(), operation.createdAt)
            jobs[operation.id] = .step(operation, source: orders.peers[operation.sourceID])
        }
        for copies in orders.copies {
            let own = volumes.first { $0.lineage == copies.id }
            // An operation has the volume to itself until this node has cleaned up after it.
            let isBusy = orders.operations.contains {
                $0.concerns(lineage: copies.id)
                    && ($0.phase.isOver ? jobs[$0.id] != nil : $0.phase != .waiting || $0.holdsTasks)
            }
            if isBusy || copies.primaryID == orders.nodeID { continue }
            if let own {
                if copies.primaryID != nil || copies.isRemoved { jobs[copies.id] = .yield(name: own.name) }
            } else if copies[standby: orders.nodeID] == .dropping {
                jobs[copies.id] = .drop(lineage: copies.id)
            } else if copies[standby: orders.nodeID] != nil, let source = copies.primaryID.flatMap({ orders.peers[$0] })
            {
                jobs[copies.id] = .follow(copies.volume, source: source)
            }
        }
        return jobs
    }
}

extension VolumeOrders {
    /// Whether the volumes that an operation holds stay held.
    func wantsHold(by operationID: String) -> Bool {
        operations.contains { $0.id == operationID && ($0.phase != .failed || $0.course.origin != .source) }
    }
}
