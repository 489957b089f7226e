import Model
import Planning
import Platform
import Store

/// Tells the users of a volume from a renamed service that is only waiting for its removal. Pure.
extension MountingServices {
    /// The uses without those of stopped services, if the volume's database has continued on a copy. Its files are then outdated.
    func currentUses(of record: ClusterVolume) -> [Use] {
        let all = uses(of: record)
        guard let copiedAt = record.replacements?.filter(\.copies).compactMap(\.usedAt).max() else { return all }
        // An anonymous volume keeps the choice when its database comes back.
        let names = [record.volume.owner, record.volume.shortName].compactMap(\.self)
        let hasReturned = snapshot.volumes(onNode: record.nodeID).flatMap { $0.replacements ?? [] }.contains {
            names.contains($0.next) && ($0.usedAt ?? .zero) > copiedAt
        }
        return hasReturned ? all : all.filter { !$0.service.spec.isStopped }
    }
}
