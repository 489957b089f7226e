package import Model
import Platform
package import Store

/// A mount that has another source than the one in which its slot has kept data at that path. Pure.
package struct DataChange {
    /// What happens to the former data. It is never deleted.
    package enum Outcome {
        /// The task runs on its node, which copies it into the new place if that is empty.
        case copy
        /// A user has chosen to go on without it, or the new place has data of its own.
        case leave
        /// A change of the service is refused until a user has chosen.
        case undecided
    }

    enum Limits {
        static let nameBytes = 4_096
        /// Earlier decisions that a record keeps.
        static let replacements = 20
    }

    /// The former place.
    let record: ClusterVolume
    package let use: ClusterVolume.Use
    /// The new source, with placeholders filled in.
    let next: String
    /// Whether a node has reported the new place.
    let nextExists: Bool
    /// Why the node cannot copy the data; nil if it can.
    let obstacle: String?

    private var choice: VolumeReplacement? { record.replacements?.last { $0.former == use.source && $0.next == next } }

    /// Data that had no name, or was in a folder, follows its mount into a volume without a question.
    private var isAutomatic: Bool {
        (record.volume.owner != nil || record.volume.isFolder) && !NodeVolume.isFolder(next)
    }

    package private(set) var outcome = Outcome.undecided

    /// The changes of the task's mounts. A mount that was removed, or has become read-only files, is none.
    package static func all(of task: ClusterTask, _ snapshot: Snapshot) -> [DataChange] {
        guard task.slot != nil, task.labels?[PlacementLabels.lostNode] != "replace" else { return [] }
        return task.formerUses(in: snapshot).compactMap { DataChange($0.record, $0.use, task, snapshot) }
    }

    private init?(_ record: ClusterVolume, _ use: ClusterVolume.Use, _ task: ClusterTask, _ snapshot: Snapshot) {
        guard let mount = task.spec.containerSpec?.mounts?.first(where: { $0.target == use.target }) else { return nil }
        let node = snapshot.get(Node.self, record.nodeID)
        let place = task.dataMounts(nodeID: record.nodeID, node?.description).first { $0.mount.target == use.target }
        guard let next = place?.source ?? mount.volumeName, next != use.source, mount.folder != use.source else {
            return nil
        }
        self.record = record
        self.use = use
        self.next = next
        let existing = snapshot.volumes(named: place?.name ?? next).filter {
            $0.state == .present && $0.isReleased != true && $0.id != record.id
        }
        nextExists = !existing.isEmpty
        if node?.reportsFolders != true {
            obstacle = "\(record.hostname) runs an earlier version of clusterd"
        } else if place == nil || mount.volumeOptions?.subpath?.isEmpty == false || record.volume.folderKind == .file {
            obstacle = "only whole directories on the node's own disks are copied"
        } else if FolderPath.overlap(next, use.source) {
            obstacle = "one of the folders contains the other"
        } else {
            obstacle = nil
        }
        // An attempt that has failed leaves the new place on the same node, still empty.
        let isElsewhere = nextExists && !existing.contains { $0.nodeID == record.nodeID }
        if choice?.copies ?? isAutomatic, obstacle == nil, !isElsewhere {
            outcome = .copy
        } else if choice?.copies == false || nextExists {
            outcome = .leave
        }
    }

    private var former: String { record.volume.owner == nil ? use.source : record.volume.shortName }

    private var subject: String {
        let kind = record.volume.isFolder ? "folder" : record.volume.owner == nil ? "volume" : "anonymous volume"
        return "\(use.slot) keeps the data of \(use.target) in the \(kind) \(former) on \(record.hostname)"
    }

    /// The message that refuses an undecided change.
    package var refusal: String {
        let words = [former, next].map { $0.contains(byte: " ") ? "\"\($0)\"" : $0 }.joined(separator: " ")
        let copying =
            obstacle.map { "The data cannot be taken along, because \($0)" }
            ?? "To take the data along, run 'clusterctl volume replace --copy \(words)'"
        return "\(subject), and would start without it in \(next). \(copying). To go on without it, run "
            + "'clusterctl volume replace --empty \(words)'. Then deploy again"
    }

    /// The warning for a change that is accepted; nil if a user has chosen its outcome.
    package var warning: String? {
        if nextExists, choice?.copies != false {
            return "\(subject). \(next) exists already, so the task starts with the files that are there"
        }
        return outcome == .copy && choice == nil
            ? "\(subject). It is copied to \(next), and also stays where it is" : nil
    }
}

extension ClusterTask {
    /// The mounts with which its slot has last run. Outside of stacks, those of a removed service with the same name do not count.
    package func formerUses(in snapshot: Snapshot) -> [(record: ClusterVolume, use: ClusterVolume.Use)] {
        snapshot.volumes(boundTo: slotName).flatMap { record -> [(record: ClusterVolume, use: ClusterVolume.Use)] in
            // A node of an earlier version has not said whether its folder is data.
            guard record.state == .present, record.volume.mounting == nil, record.isReleased != true,
                !record.volume.isFolder || record.volume.folderKind != nil,
                volumeLimit?.team.mayMount(record.volume) ?? true
            else { return [] }
            return (record.uses ?? []).filter {
                $0.slot == slotName && ($0.serviceID == serviceID || labels?[StackLabel.name] != nil)
            }.map { (record, $0) }
        }
    }
}

extension OperationRules {
    /// The records whose data tasks mount under the former name, with a user's decision about its replacement.
    package func records(noting given: VolumeReplacement) throws -> [ClusterVolume] {
        let plain = { (name: String) in NodeVolume.isFolder(name) ? FolderPath.normalized(name) : name }
        let (former, next) = (plain(given.former), plain(given.next))
        guard (1...DataChange.Limits.nameBytes).contains(next.utf8.count), next != former else {
            throw Refusal(.invalid, "the new place must be the name of another volume, or the path of another folder")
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
                others.suffix(DataChange.Limits.replacements) + [
                    VolumeReplacement(of: source, by: next, copies: given.copies)
                ]
            records.append(record)
        }
        guard !records.isEmpty else {
            throw Refusal(
                .notFound, "no service keeps data in \(former.prefix(255)). 'clusterctl data' lists the places")
        }
        // An earlier decision for the other direction must not answer a later question.
        for var record in all {
            if let index = records.firstIndex(where: { $0.id == record.id }) { record = records[index] }
            let isReverse = { [record] (choice: VolumeReplacement) in
                choice.former == record.path(named: next) && named.contains { $0.0.path(named: choice.next) == $0.1 }
            }
            guard record.replacements?.contains(where: isReverse) == true else { continue }
            try view.check(.write, record)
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
