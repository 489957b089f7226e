internal import Model
import Platform
internal import Store

/// The messages of tasks that wait for their data. Each says what a user can do.
enum VolumeWait {
    /// Begins all of them.
    static let prefix = "waiting for volume "
    private static let notRestored = "it is not restored yet"

    /// Whether the wait with this message does not end by itself.
    static func needsPerson(_ text: String) -> Bool {
        text.hasSuffix(notRestored) || text.cut(bytes: "'clusterctl ").after != nil
    }

    /// - Parameter objection: why the node does not take the task, if it is up.
    static func text(
        for slot: String, at records: [ClusterVolume], objection: String? = nil, _ snapshot: Snapshot
    ) -> String {
        let host = records[0].hostname
        if records.contains(where: { $0.awaitedBackup != nil }) {
            return "\(prefix)\(names(records)): \(notRestored)"
        }
        let begin = "\(prefix)\(names(records)) on node \(host)"
        let copied = records.compactMap { $0.volume.lineage.flatMap { snapshot.get(VolumeCopies.self, $0) } }.first {
            copies in
            !snapshot.isServed(copies) && copies.standbys.contains { $0.state == .complete }
        }
        let otherWay =
            copied.map { "use a standby copy with 'clusterctl volume promote \($0.volume.name)'" }
            ?? records.first { !snapshot.backups(of: $0).isEmpty }.map {
                "use a backup with 'clusterctl backup restore \($0.volume.shortName)'"
            }
            ?? "give the data up with 'clusterctl volume release \(slot)'"
        let advise = { (cause: String, remedy: String) in "\(begin): \(cause). \(remedy), or \(otherWay)" }
        guard let node = snapshot.get(Node.self, records[0].nodeID), !node.status.hasLeft else {
            return advise("the node has left the cluster", "Join it again")
        }
        if node.isShuttingDown == true { return advise("its host was shut down", "Start it again") }
        if node.status.state == .down { return advise("the node is down", "Bring it back") }
        if node.status.state != .ready { return "\(begin): the leader has not heard from the node yet" }
        let missing = records.filter { $0.state == .missing }
        if !missing.isEmpty {
            return advise("the node no longer has \(names(missing))", "Restore it and restart clusterd there")
        }
        if !node.keepsBoundTasks { return advise("the node is drained", "Run 'clusterctl node activate \(host)'") }
        guard let objection else { return "\(begin): another task there is still stopping" }
        return advise(objection, "Change the service or the node so that it fits")
    }

    /// For a task that an operation holds.
    static func text(for operation: VolumeOperation, _ snapshot: Snapshot) -> String {
        let target = snapshot.hostname(of: operation.targetID)
        let reason =
            switch operation.kind {
            case .move: "it is moving to \(target)"
            case .promotion: "its copy on \(target) is being promoted"
            case .restore, .recovery: "it is being restored"
            }
        return "\(prefix)\(list(operation.volumes.map(\.shortName))): \(reason)"
    }

    /// For a slot that has several nodes to choose from.
    static func text(for slot: String, among records: [ClusterVolume]) -> String {
        let byName = Dictionary(grouping: records, by: \.volume.shortName).sorted { $0.key < $1.key }
        let places = byName.map { "\($0.key) is on \(list($0.value.map(\.hostname)))" }.joined(separator: "; ")
        return "\(prefix)\(names(records)): \(places). Choose a node with 'clusterctl volume bind \(slot) NODE'"
    }

    /// For a task that shares a new volume with one that has no node yet.
    static func text(for volume: String, firstUsedBy slot: String) -> String {
        "\(prefix)\(volume), which \(slot) creates once it has a node"
    }

    /// `db.1 is waiting for ...` for the first tasks of a service that wait; nil if none does.
    static func list(of service: Service, _ snapshot: Snapshot) -> [String]? {
        let waiting = snapshot.taskSet(ofService: service.id).filter {
            $0.desiredState <= .running && $0.volumeWait != nil
        }
        let lines = Set(waiting.map { "\($0.placeName(in: snapshot)) is \($0.volumeWait ?? "")" })
        return lines.isEmpty ? nil : Array(lines.sorted().prefix(shownWords))
    }

    static func names(_ records: [ClusterVolume]) -> String { list(records.map(\.volume.shortName)) }

    private static func list(_ words: [String]) -> String {
        let sorted = Set(words).sorted()
        return sorted.prefix(shownWords).joined(separator: ", ") + (sorted.count > shownWords ? ", ..." : "")
    }

    private static let shownWords = 5
}

extension ClusterTask {
    /// Its message, if it waits for its data.
    var volumeWait: String? { status.error.flatMap { $0.hasPrefix(VolumeWait.prefix) ? $0 : nil } }
}
