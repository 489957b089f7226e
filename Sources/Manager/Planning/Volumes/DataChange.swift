package import Model
import Platform
package import Store

/// A mount that has another source than the one in which its slot has kept data at that path. Pure.
package struct DataChange {
    /// What happens to the former data. It is never deleted.
    package enum Outcome {
        /// The task runs on its node, which copies it into the new place if that is empty. See `CopyGate`.
        case copy
        /// A user has chosen to go on without it, or the new place has data of its own.
        case leave
        /// A change of the service is refused until a user has chosen.
        case undecided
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
    /// Whether the node refuses the task if the new place has other files. Otherwise the task starts with them, after a warning.
    private(set) var requiresCopy = false
    /// The new place, if another slot has taken the data there already.
    private(set) var copy: ClusterVolume?

    private let choice: VolumeReplacement?
    /// Whether another service uses the former place too.
    private let isShared: Bool

    /// Data that had no name, or was in a folder, follows its mount into a volume without a question.
    private var isAutomatic: Bool {
        (record.volume.owner != nil || record.volume.isFolder) && !NodeVolume.isFolder(next)
    }

    package private(set) var outcome = Outcome.undecided

    /// The changes of the task's mounts. A mount that was removed, or has become read-only files, is none.
    package static func all(of task: ClusterTask, _ snapshot: Snapshot) -> [DataChange] {
        guard task.slot != nil, task.labels?[Label.lostNode.name] != "replace" else { return [] }
        return task.formerUses(in: snapshot).compactMap { DataChange($0.record, $0.use, task, snapshot) }
    }

    /// The data that a task copies before it starts, with the targets of its mounts.
    ///
    /// That includes the data which another slot is about to take along to an unused place that the task mounts. A job or a new service
    /// may be the first to start there.
    static func copies(for task: ClusterTask, _ snapshot: Snapshot) -> [(target: String, change: DataChange)] {
        var copies = all(of: task, snapshot).map { (target: $0.use.target, change: $0) }
        let places = task.status.state < .assigned ? task.dataMounts(nodeID: "", nil) : []
        for place in places
        where !copies.contains(where: { $0.target == place.mount.target })
            && snapshot.volumes(named: place.name).allSatisfy({ $0.uses == nil })
        {
            let others = snapshot.services(mounting: place.mount.source ?? "").filter {
                $0.volumeLimit?.team == task.volumeLimit?.team && ($0.id != task.serviceID || task.slot != 1)
            }
            let change = others.flatMap { all(of: $0.example(slot: 1), snapshot) }.first { $0.next == place.source }
            if let change { copies.append((place.mount.target, change)) }
        }
        copies.removeAll { $0.change.outcome != .copy }
        guard !copies.isEmpty else { return [] }
        // A task that has failed after its start has made its copies.
        let last = snapshot.taskSet(ofService: task.serviceID).filter {
            $0.id != task.id && Slot.key(of: $0) == Slot.key(of: task) && $0.hasHadProcess
        }.max { $0.createdAt < $1.createdAt }
        let mounted = last?.dataMounts(nodeID: "", nil) ?? []
        return copies.filter { target, change in
            !mounted.contains { $0.mount.target == target && $0.source == change.next }
        }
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
        let choice = record.replacements?.last {
            $0.former == use.source && $0.next == next && ($0.usedAt == nil || !task.keepsDatabase(at: use.target))
        }
        self.choice = choice
        isShared =
            record.uses?.contains { $0.serviceID != use.serviceID } == true
            || snapshot.services(mounting: use.source).contains { $0.id != task.serviceID }
        // A failed attempt leaves the new place on the same node. Replicas on other nodes have both places.
        let foreign = existing.first { snapshot.volume(record.volume.name, on: $0.nodeID) == nil }
        let elsewhere = existing.contains { $0.nodeID == record.nodeID } ? nil : foreign
        let successor = existing.first { $0.isSuccessor(of: record) }
        let isBehind = successor.map { task.hasRun(with: use.source, since: $0.createdAt, snapshot) } ?? false
        if node == nil {
            obstacle = "the node \(record.hostname) was removed"
        } else if place == nil || mount.volumeOptions?.subpath?.isEmpty == false || record.volume.folderKind == .file {
            obstacle = "only whole directories on the node's own disks are copied"
        } else if FolderPath.overlap(next, use.source) {
            obstacle = "one of the directories contains the other"
        } else if let elsewhere, !NodeVolume.isFolder(next) {
            obstacle = "\(next) exists on \(elsewhere.hostname)"
        } else if isBehind {
            obstacle =
                "another task uses \(next) already, and \(use.slot) has continued to write to the previous location"
        } else {
            obstacle = nil
        }
        if choice?.copies == false {
            outcome = .leave
        } else if choice != nil || isAutomatic, obstacle == nil {
            copy = successor
            outcome = successor == nil ? .copy : .leave
            requiresCopy = outcome == .copy && choice != nil
        } else if choice == nil, nextExists, !(isAutomatic && isBehind) {
            // Another node knows nothing of the database's last run, so it would not ask.
            if elsewhere == nil || !task.asksBeforeLeaving(databaseAt: use.target, snapshot) { outcome = .leave }
        }
    }

    private var former: String { record.volume.owner == nil ? use.source : record.volume.shortName }

    private var subject: String {
        let kind = record.volume.isFolder ? "directory" : record.volume.owner == nil ? "volume" : "anonymous volume"
        return "\(use.slot) keeps the data of \(use.target) in the \(kind) \(former) on \(record.hostname)"
    }

    /// The message that refuses an undecided change.
    package var refusal: String {
        let words = [former, next].map { $0.contains(byte: " ") ? "\"\($0)\"" : $0 }.joined(separator: " ")
        let copying =
            obstacle.map { "The data cannot be copied, because \($0)" }
            ?? "To copy the data, run 'clusterctl volume replace --copy \(words)'"
        return "\(subject), and would start without it in \(next). \(copying). To continue without it, run "
            + "'clusterctl volume replace --empty \(words)'. Then deploy again"
    }

    /// The warning for a change that is accepted; nil if a user has chosen all that happens.
    package var warning: String? {
        guard outcome != .undecided, choice?.copies != false else { return nil }
        if nextExists, !requiresCopy {
            return "\(subject). \(next) exists already, so the task starts with the files that are there. "
                + "A database is rejected if those are its own older files"
        }
        guard choice == nil || isShared else { return nil }
        let others =
            ". All services that write there stop for the copy. Those that keep their mount continue to use \(former)"
        return "\(subject). It is copied to \(next), and also stays where it is" + (isShared ? others : "")
    }
}

extension ClusterVolume {
    /// Whether it is newer than `former`, and a slot has left that one for it.
    fileprivate func isSuccessor(of former: ClusterVolume) -> Bool {
        let left = Set(former.slots).subtracting((former.uses ?? []).map(\.slot))
        return createdAt > former.createdAt && uses?.contains { left.contains($0.slot) } == true
    }
}

extension ClusterTask {
    /// Whether a database other than a cache keeps its files in a mount at this path.
    package func keepsDatabase(at target: String) -> Bool {
        let container = spec.containerSpec
        let program = ServiceProgram(
            image: container?.image ?? "", words: (container?.command ?? []) + (container?.args ?? []),
            environment: container?.env ?? [])
        return program.keepsDatabase(at: target) && !program.isKeyValueStore
    }

    /// Whether a user has to choose before it starts on other files at this path.
    fileprivate func asksBeforeLeaving(databaseAt target: String, _ snapshot: Snapshot) -> Bool {
        keepsDatabase(at: target)
            && snapshot.get(Service.self, serviceID).map { DatabaseSuccession.isRollingBackByRule($0, snapshot) }
                != true
    }

    /// Whether a task of its slot runs with a writable mount of the source, or has done so since that time.
    fileprivate func hasRun(with source: String, since time: Timestamp, _ snapshot: Snapshot) -> Bool {
        snapshot.taskSet(ofService: serviceID).contains { other in
            other.slot == slot && other.hasHadProcess && (other.status.state.isOnNode || other.createdAt >= time)
                && other.dataMounts(nodeID: "", nil).contains { $0.source == source && $0.mount.readOnly != true }
        }
    }

    /// The mounts with which its slot has last run. Those of a removed service with the same name count only in a stack, and only if its
    /// database has not gone on elsewhere.
    package func formerUses(in snapshot: Snapshot) -> [(record: ClusterVolume, use: ClusterVolume.Use)] {
        snapshot.volumes(boundTo: slotName).flatMap { record -> [(record: ClusterVolume, use: ClusterVolume.Use)] in
            // A directory counts as data only after its node has reported its kind.
            guard record.state == .present, record.volume.mounting == nil, record.isReleased != true,
                !record.volume.isFolder || record.volume.folderKind != nil,
                volumeLimit?.team.mayMount(record.volume) ?? true
            else { return [] }
            return (record.uses ?? []).filter {
                $0.slot == slotName
                    && ($0.serviceID == serviceID
                        || labels?[StackLabel.name] != nil && !(record.isSuperseded && keepsDatabase(at: $0.target)))
            }.map { (record, $0) }
        }
    }
}
