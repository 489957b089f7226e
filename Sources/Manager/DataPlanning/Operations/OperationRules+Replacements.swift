package import Model
import Planning
import Platform
import Store

/// Records a user's decision about a mount whose source has changed. See `DataChange`.
extension OperationRules {
    private enum ReplacementLimits {
        static let nameBytes = 4_096
        /// Earlier decisions that a record keeps.
        static let replacements = 20
    }

    /// The records whose data tasks mount under the former name, with a user's decision about its replacement.
    package func records(noting given: VolumeReplacement) throws -> [ClusterVolume] {
        let plain = { (name: String) in NodeVolume.isFolder(name) ? FolderPath.normalized(name) : name }
        let (former, next) = (plain(given.former), plain(given.next))
        guard (1...ReplacementLimits.nameBytes).contains(next.utf8.count), next != former else {
            throw Refusal(
                .invalid, "the new location must be the name of another volume, or the path of another directory")
        }
        let all = view.all(ClusterVolume.self)
        var named = all.compactMap { record in record.usedSource(named: former).map { (record, $0) } }
        // A node also asks about the data of global services, and about directories within a volume.
        if named.isEmpty { named = all.compactMap { record in record.path(named: former).map { (record, $0) } } }
        var records: [ClusterVolume] = []
        for (var record, source) in named {
            try view.check(.write, record)
            try checkRights(forFolders: [record.volume])
            let others = (record.replacements ?? []).filter { $0.former != source || $0.next != next }
            record.replacements =
                others.suffix(ReplacementLimits.replacements) + [
                    VolumeReplacement(of: source, by: next, copies: given.copies)
                ]
            records.append(record)
        }
        guard !records.isEmpty else {
            throw Refusal(
                .notFound, "no service keeps data in \(former.prefix(255)). 'clusterctl data' lists the locations")
        }
        // An earlier decision for the other direction must not answer a later question.
        for var record in all {
            if let index = records.firstIndex(where: { $0.id == record.id }) { record = records[index] }
            let isReverse = { [record] (choice: VolumeReplacement) in
                choice.former == record.path(named: next) && named.contains { $0.0.path(named: choice.next) == $0.1 }
            }
            let isDecided = [[former, next], [next, former]].contains([
                record.leftWrites?.previous, record.leftWrites?.source,
            ])
            guard isDecided || record.replacements?.contains(where: isReverse) == true else { continue }
            try view.check(.write, record)
            if isDecided { record.leftWrites = nil }
            record.replacements?.removeAll(where: isReverse)
            records = records.filter { $0.id != record.id } + [record]
        }
        return records
    }
}

extension ClusterVolume {
    /// The source of the mount that a user means by a name.
    fileprivate func usedSource(named name: String) -> String? {
        uses?.first { $0.source == name || volume.owner != nil && volume.shortName == name }?.source
    }

    /// The full name of this volume or directory, or of a path in it; nil for any other name.
    fileprivate func path(named name: String) -> String? {
        [volume.name, volume.shortName].first { Files.isWithin(name, $0) }.map {
            volume.name + (name.after(bytes: $0) ?? "")
        }
    }
}
