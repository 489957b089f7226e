import Compose
import ControlAPI
import Model
import Planning
import Platform
import Stacks
import Store

/// An automatic rollback starts a database on its previous volume without a question. The writes to the new one must not go unnoticed.
extension Transaction {
    /// Marks the volumes on which a database of a failed release has run, and which its rollback does not mount.
    ///
    /// - Parameter spared: the names of the services that the rollback leaves running.
    /// - Returns: the warnings for these, and for volumes that a service has left by its own rollback.
    mutating func noteLeftWrites(of failed: ReleaseSpec, rollback: ReleaseSpec?, spared: [String]) throws -> [String] {
        var warnings: Set<String> = []
        for service in snapshot.services(of: failed.stack.name)
        where failed.changed.contains(service.name ?? "") && !spared.contains(service.name ?? "") {
            let records = snapshot.all(ClusterVolume.self) { record in
                record.uses?.contains { $0.serviceID == service.id } == true
                    || record.leftWrites != nil
                        && record.slots.contains { snapshot.service(ofSlot: $0)?.id == service.id }
            }
            for var record in records {
                let left = (record.uses ?? []).filter { $0.serviceID == service.id && record.volume.owner == nil }
                    .compactMap { rollback?.leftWrites(of: $0, by: service, after: failed) }
                if let first = left.first {
                    record.leftWrites = first
                    try put(record)
                    try dropChoice(for: first, on: record.nodeID)
                }
                if let warning = record.leftWrites?.warning { warnings.insert("Warning: " + warning) }
            }
        }
        return warnings.sorted()
    }

    /// The previous volume is current again, also if its server has never stopped.
    private mutating func dropChoice(for left: ClusterVolume.LeftWrites, on nodeID: String) throws {
        let isUsed = { (choice: VolumeReplacement) in choice.former == left.previous && choice.next == left.source }
        for var record in snapshot.volumes(onNode: nodeID) where record.replacements?.contains(where: isUsed) == true {
            record.replacements?.removeAll(where: isUsed)
            try put(record)
        }
    }
}

extension ReleaseSpec {
    /// Nil unless this rollback gives a database another source, under the same name or under one that the failed release lacks.
    fileprivate func leftWrites(of use: ClusterVolume.Use, by service: Service, after failed: ReleaseSpec)
        -> ClusterVolume.LeftWrites?
    {
        let slot = use.slot.split(byte: ".").last.flatMap { Int($0) }
        guard service.example(slot: slot).keepsDatabase(at: use.target) else { return nil }
        let isKept = stack.services.contains { $0.name == service.name }
        let earlier = stack.services.filter { other in
            isKept ? other.name == service.name : !failed.stack.services.contains { $0.name == other.name }
        }
        let places = earlier.flatMap { other in
            let task = Service(id: other.name, createdAt: .zero, spec: other.spec).example(slot: slot)
            return task.dataMounts(nodeID: "", nil).filter { task.keepsDatabase(at: $0.mount.target) }
        }
        guard !places.contains(where: { $0.source == use.source }),
            let previous = places.first(where: { $0.mount.target == use.target }) ?? places.first
        else { return nil }
        return .init(in: use.source, returningTo: previous.source)
    }
}
