package import Model
import Platform
package import Store

/// The messages of tasks that wait for their data. Each says what a user can do.
package enum VolumeWait {
    /// Begins all of them.
    static let prefix = "waiting for volume "

    /// For replicas whose stack may get further services.
    static let forStack = TaskNote(
        "waiting for the other services of the stack, which may share its volumes", .awaitsStack)

    /// - Parameter objection: why the node does not take the task, if it is up.
    package static func text(
        for slot: String, at records: [ClusterVolume], objection: String? = nil, _ snapshot: Snapshot
    ) -> TaskNote {
        let host = records[0].hostname
        if records.contains(where: { $0.awaitedBackup != nil }) {
            return TaskNote("\(prefix)\(names(records)): it is not restored yet", .volumeNeedsPerson)
        }
        let begin = "\(prefix)\(names(records)) on node \(host)"
        let copied = records.compactMap { $0.volume.lineage.flatMap { snapshot.get(VolumeCopies.self, $0) } }.first {
            copies in
            !snapshot.isServed(copies) && copies.standbys.contains { $0.state == .complete }
        }
        // The managers may have been restored from a backup that is older than a move.
        let elsewhere = records.flatMap { snapshot.volumes(named: $0.volume.name) }.first {
            $0.nodeID != records[0].nodeID && snapshot.bindingAdvice(for: $0) != nil
        }
        let binding = elsewhere.map {
            "use the data on \($0.hostname) with 'clusterctl volume bind \(slot) \($0.hostname)'"
        }
        let otherWay =
            binding ?? copied.map { "use a standby copy with 'clusterctl volume promote \($0.volume.name)'" }
            ?? records.first { !snapshot.backups(of: $0).isEmpty }.map {
                "use a backup with 'clusterctl backup restore \($0.volume.shortName)'"
            }
            ?? "abandon the data with 'clusterctl volume release \(slot)'"
        let advise = { (cause: String, remedy: String) in
            TaskNote("\(begin): \(cause). \(remedy), or \(otherWay)", .volumeNeedsPerson)
        }
        guard let node = snapshot.get(Node.self, records[0].nodeID), !node.status.hasLeft else {
            return advise("the node has left the cluster", "Join it again")
        }
        // The volume is intact, and newer than any backup or copy.
        if node.isShuttingDown == true || node.isDrainedForReboot && node.status.state == .down {
            return TaskNote("\(begin): its host was shut down. The task starts when the host is back", .awaitsVolume)
        }
        if node.status.state == .down { return advise("the node is down", "Bring it back") }
        if node.status.state != .ready {
            return TaskNote("\(begin): the leader has not heard from the node yet", .awaitsVolume)
        }
        let missing = records.filter { $0.state == .missing }
        if !missing.isEmpty {
            return advise("the node no longer has \(names(missing))", "Restore it and restart clusterd there")
        }
        let move = binding ?? "move the data with 'clusterctl volume move \(records[0].volume.shortName)'"
        if !node.keepsBoundTasks {
            return TaskNote(
                "\(begin): the node is drained. Run 'clusterctl node activate \(host)', or \(move)", .volumeNeedsPerson)
        }
        guard let objection else { return TaskNote("\(begin): another task there is still stopping", .awaitsVolume) }
        return TaskNote(
            "\(begin): \(objection). Change the service or the node so that it fits, or \(move)", .volumeNeedsPerson)
    }

    /// For a task that an operation holds.
    static func text(for operation: VolumeOperation, _ snapshot: Snapshot) -> TaskNote {
        let target = snapshot.hostname(of: operation.targetID)
        let reason =
            switch operation.kind {
            case .move: "it is moving to \(target)"
            case .promotion: "its copy on \(target) is being promoted"
            case .conversion: "it is being converted"
            case .restore, .recovery, .undo: "it is being restored"
            }
        return TaskNote("\(prefix)\(list(operation.volumes.map(\.shortName))): \(reason)", .awaitsVolume)
    }

    /// For a slot that has several nodes to choose from.
    static func text(for slot: String, among records: [ClusterVolume]) -> TaskNote {
        let byName = Dictionary(grouping: records, by: \.volume.shortName).sorted { $0.key < $1.key }
        let places = byName.map { "\($0.key) is on \(list($0.value.map(\.hostname)))" }.joined(separator: "; ")
        return TaskNote(
            "\(prefix)\(names(records)): \(places). Choose a node with 'clusterctl volume bind \(slot) NODE'",
            .volumeNeedsPerson)
    }

    /// For a new task whose folder no node that is up has.
    static func text(for slot: String, folder: String, mayBeOn host: String) -> TaskNote {
        TaskNote(
            "\(prefix)\(folder): \(host) is down, and may have that directory. "
                + "Bring it back, or start with a new directory with 'clusterctl volume bind --empty \(slot) NODE'",
            .volumeNeedsPerson)
    }

    /// For a task that shares a new volume with one that has no node yet.
    static func text(for volume: String, firstUsedBy slot: String) -> TaskNote {
        TaskNote("\(prefix)\(volume), which \(slot) creates once it has a node", .awaitsVolume)
    }

    /// `db.1 is waiting for ...` for the first tasks of a service that wait; nil if none does.
    package static func list(of service: Service, _ snapshot: Snapshot) -> [String]? {
        let waiting = snapshot.taskSet(ofService: service.id).filter {
            $0.desiredState <= .running && $0.volumeWait != nil
        }
        let lines = Set(waiting.map { "\($0.placeName(in: snapshot)) is \($0.volumeWait ?? "")" })
        return lines.isEmpty ? nil : Array(lines.sorted().prefix(shownWords))
    }

    /// Whether a task of the service waits for a volume until a person acts.
    package static func needsPerson(_ service: Service, _ snapshot: Snapshot) -> Bool {
        snapshot.taskSet(ofService: service.id).contains {
            $0.desiredState <= .running && $0.status.reason == .volumeNeedsPerson
        }
    }

    package static func names(_ records: [ClusterVolume]) -> String { list(records.map(\.volume.shortName)) }

    private static func list(_ words: [String]) -> String {
        let sorted = Set(words).sorted()
        return sorted.prefix(shownWords).joined(separator: ", ") + (sorted.count > shownWords ? ", ..." : "")
    }

    private static let shownWords = 5
}

extension ClusterTask {
    /// Its message, if it waits for its data.
    package var volumeWait: String? { status.reason?.isVolumeWait == true ? status.error : nil }
}
