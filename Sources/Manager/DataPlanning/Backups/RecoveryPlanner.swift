package import Model
package import Planning
package import Platform
package import Store

/// After the restore of a cluster, brings the volumes of the former nodes back on the new ones. Pure.
///
/// A volume goes to the node with its former host name if that one can take it. Otherwise a volume that slots are bound to goes to any
/// node that can run their tasks. Other volumes belong to their host, and wait for it.
package struct RecoveryPlanner {
    /// What happens next to a group of volumes.
    package enum Step {
        case begin(VolumeOperation)
        /// It is being restored, or its node is busy with others.
        case underWay
        case wait(String)
    }

    enum Limits {
        static let operationsOfNode = 2
        static let retry: Duration = .seconds(60)
    }

    package private(set) var plans: [(records: [ClusterVolume], step: Step)] = []
    /// The state, including the operations that are planned so far.
    private var trial: Transaction

    package init(_ snapshot: Snapshot, at now: Timestamp) {
        trial = Transaction(snapshot, at: now)
        let awaited = snapshot.awaitedVolumes
        guard !awaited.isEmpty else { return }
        let nodes = snapshot.all(Node.self) { snapshot.isUp($0.id) }
        let hosts = Set(nodes.map(\.description.hostname))
        var seen = Set<String>()
        // Those with a host of their own come first, because another volume of the same name would be in their way.
        for record in awaited.filter({ hosts.contains($0.hostname) }) + awaited where !seen.contains(record.id) {
            let group = VolumeGroup.restoring(record, snapshot)
            seen.formUnion(group.records.map(\.id))
            let step = step(for: group, among: nodes)
            if case .begin(let operation) = step { try? trial.put(operation) }
            plans.append((group.records, step))
        }
    }

    package static func plan(_ draft: inout Draft) {
        guard var configuration = draft.snapshot.backupConfiguration else { return }
        if !configuration.formerNodeLabels.isEmpty {
            for var node in draft.snapshot.all(Node.self) {
                guard let labels = configuration.formerNodeLabels.removeValue(forKey: node.description.hostname) else {
                    continue
                }
                node.spec.labels = labels.merging(node.spec.labels ?? [:]) { $1 }
                draft.put(node)
            }
            draft.put(configuration)
        }
        for case (_, .begin(let operation)) in RecoveryPlanner(draft.snapshot, at: draft.now).plans {
            draft.put(operation)
        }
    }

    /// Stores that a volume without slots was restored on another host. Nothing else would link the new record to its backup.
    static func noteArrival(of record: ClusterVolume, on hostname: String, _ draft: inout Draft) {
        guard let row = record.awaitedBackup.flatMap({ draft.snapshot.get(VolumeBackup.self, $0) }),
            record.slots.isEmpty, row.hostname != hostname, var configuration = draft.snapshot.backupConfiguration
        else { return }
        configuration.note(RecoveredPlace(row.volume, of: row.hostname, .restored, note: "on \(hostname)"))
        draft.put(configuration)
    }

    private func step(for group: VolumeGroup, among nodes: [Node]) -> Step {
        let (snapshot, first) = (trial.snapshot, group.records.first { $0.awaitedBackup != nil } ?? group.records[0])
        let open = snapshot.operations.filter { !$0.phase.isOver }
        let own = snapshot.operations.filter {
            $0.sourceID == group.nodeID && $0.concerns(first.volume.name, on: group.nodeID)
        }
        if own.last?.phase.isOver == false { return .underWay }
        let command = "'clusterctl backup restore \(first.volume.shortName) NODE'"
        // A second attempt follows the repair of the index. Further ones would only fetch the same damage again.
        if own.count(where: { $0.damagedVolume != nil }) > 1, let last = own.last, last.damagedVolume != nil {
            return .wait("\(last.error ?? ""). \(command) with --backup restores another one")
        }
        if let last = own.last, last.phase == .failed, trial.now - last.updatedAt < Limits.retry {
            if last.damagedVolume != nil { return .underWay }
            return .wait("\(last.error ?? ""). It is retried in a minute")
        }
        let backups = group.records.compactMap { $0.awaitedBackup.flatMap { snapshot.get(VolumeBackup.self, $0) } }
        let rules = OperationRules(view: AccessView(whole: snapshot), now: trial.now)
        // The volumes have survived on a host that has joined, and a user has chosen the backup.
        if let node = snapshot.get(Node.self, group.nodeID), !backups.isEmpty {
            guard snapshot.isUp(node.id) else { return .wait("\(first.hostname) is down") }
            guard node.status.state == .ready, (try? rules.refuseBusy(group.names, on: node.id)) != nil,
                open.count(where: { $0.targetID == node.id }) < Limits.operationsOfNode
            else { return .underWay }
            do { return .begin(try rules.recovery(of: group, on: node, from: backups)) } catch {
                return .wait("\(error)")
            }
        }
        guard backups.count == group.records.count else {
            return .wait("not all volumes of its tasks have a backup. Run \(command) with --empty")
        }
        // An anonymous volume that its slot has left has the name of the one in use, and would be in the way of that.
        let isUnused =
            group.records.allSatisfy(\.slots.isEmpty) && !group.slots.contains { snapshot.volumes(boundTo: $0).isEmpty }
        let staysWithHost = snapshot.backupConfiguration?.restoresToSameHosts == true || isUnused
        let rank = { (node: Node) in
            (
                own.count { $0.targetID == node.id }, node.description.hostname == first.hostname ? 0 : 1,
                snapshot.volumes(onNode: node.id).count + open.count { $0.targetID == node.id }, node.id
            )
        }
        var reason: String?
        for node in nodes.filter({ !staysWithHost || $0.description.hostname == first.hostname }).sorted(by: {
            rank($0) < rank($1)
        }) {
            // It has just joined, and has not said which volumes it has.
            guard node.status.state == .ready else { return .underWay }
            do {
                var operation = try rules.relocation(of: group, to: node, from: backups)
                let folders = backups.filter { $0.volume.isFolder && $0.hostname == node.description.hostname }
                if snapshot.backupConfiguration?.keepsSurvivors == true, !folders.isEmpty {
                    operation.survivorsAfter = Dictionary(folders.map { ($0.volume.name, $0.createdAt) }) { $1 }
                }
                return open.count { $0.targetID == node.id } < Limits.operationsOfNode ? .begin(operation) : .underWay
            } catch { reason = reason ?? "\(error)" }
        }
        let waiting = "waits for a node \(first.hostname) to join"
        guard let reason else { return .wait("it \(waiting). \(command) takes another") }
        return .wait(nodes.contains { $0.description.hostname == first.hostname } ? reason : "\(reason). It \(waiting)")
    }
}
