import ControlAPI
import Discovery
import Model
import Planning
import Platform
import Store

/// Removes the objects of copies that no drill needs. Pure.
///
/// It goes by their names, not by a list. So it also finds what a node brings back after days, and what restored managers know no drill for.
struct DrillRemoval {
    private(set) var calls: [DrillCall] = []
    /// The IDs of the drills that have something left on nodes that are up.
    private(set) var unfinished: Set<String> = []
    private let snapshot: Snapshot
    /// Second stacks whose restore has failed. Their names are the user's, so their objects are found by ID and label.
    private let abandoned: [Drill]

    init(in transaction: inout Transaction) throws {
        snapshot = transaction.snapshot
        abandoned = snapshot.all(Drill.self) { $0.keptName != nil && $0.outcome != nil && !$0.hasEnded }
        for service in snapshot.all(Service.self, where: { owner(of: $0) != nil }) { try transaction.remove(service) }
        remove(Secret.self, in: &transaction)
        remove(Config.self, in: &transaction)
        for network in snapshot.all(Network.self, where: { owner(of: $0) != nil })
        where NetworkUse(of: network, in: transaction.snapshot).users.isEmpty {
            transaction.delete(Network.self, network.id)
        }
        // The planners stop and delete the tasks of removed services.
        for id in snapshot.servicesWithTasks where !transaction.snapshot.has(Service.self, id) {
            for task in snapshot.tasks(ofService: id) where task.nodeID.map(snapshot.isUp) ?? true {
                if let owner = owner(id: id, name: task.serviceName) { unfinished.insert(owner) }
            }
        }
        try cancelRestores(in: &transaction)
        let busy = unfinished
        removeVolumes(besides: busy, in: &transaction)
        removeKeys(besides: busy)
    }

    /// The ID of the drill that has made an object, if the object is no longer needed.
    private func owner(id: String, name: String?) -> String? {
        unneeded(DrillName.drillID(in: name)) ?? abandoned.first { id.hasPrefix(bytes: $0.id) }?.id
    }

    private func owner(of object: some ClusterObject) -> String? { owner(id: object.id, name: object.name) }

    private func owner(ofVolume volume: NodeVolume) -> String? {
        unneeded(volume.drillID) ?? abandoned.first { $0.id == volume.labels?[Label.drill.name] }?.id
    }

    private func unneeded(_ id: String?) -> String? {
        id.flatMap { snapshot.read(Drill.self, $0) { $0.outcome == nil } == true ? nil : $0 }
    }

    private func remove<Kind>(_ type: FileObject<Kind>.Type, in transaction: inout Transaction) {
        for file in snapshot.all(type, where: { owner(of: $0) != nil }) {
            let isUsed = transaction.snapshot.contains(Service.self) {
                $0.spec.taskTemplate.containerSpec?.files.contains { $0.id == file.id } == true
            }
            if !isUsed { transaction.delete(type, file.id) }
        }
    }

    private mutating func cancelRestores(in transaction: inout Transaction) throws {
        for var operation in snapshot.operations where !snapshot.isSettled(operation) {
            guard let owner = operation.volumes.first.flatMap(owner(ofVolume:)) else { continue }
            if snapshot.isUp(operation.targetID) { unfinished.insert(owner) }
            guard operation.isCancellable else { continue }
            operation.phase = .failed
            operation.error = "its drill has ended"
            try transaction.put(operation)
        }
    }

    /// Keys are removed when no task can write them again.
    private mutating func removeKeys(besides busy: Set<String>) {
        for case .stack(let stack) in snapshot.keyOwners {
            let owner = unneeded(DrillName.drillID(in: stack + "_")) ?? abandoned.first { $0.keptName == stack }?.id
            guard let owner, !busy.contains(owner) else { continue }
            unfinished.insert(owner)
            calls.append(.removeKeys(stack: stack))
        }
    }

    /// Volumes come last, when no task or restore can create them again.
    private mutating func removeVolumes(besides busy: Set<String>, in transaction: inout Transaction) {
        for record in snapshot.all(ClusterVolume.self, where: { owner(ofVolume: $0.volume) != nil }) {
            guard let owner = owner(ofVolume: record.volume), !busy.contains(owner) else { continue }
            if record.state != .present || snapshot.read(Node.self, record.nodeID, \.status.hasLeft) != false {
                transaction.delete(ClusterVolume.self, record.id)
            } else if snapshot.isUp(record.nodeID) {
                unfinished.insert(owner)
                calls.append(.removeVolume(record.volume.name, nodeID: record.nodeID))
            }
        }
    }
}
