import Backups
import ControlAPI
import Model
import Planning
import Platform
import Store

/// Finds volumes that need a person. The texts are those of the lists of volumes.
enum VolumeFindings {
    /// Volumes that were replaced by a copy or left by a rollback, are on an unexpected node, or are spread over nodes. Depends on the replicated state alone.
    static func stored(in snapshot: Snapshot, at now: Timestamp) -> [Finding] {
        let overview = VolumeOverview(snapshot, nil, at: now)
        let doubtful = snapshot.all(ClusterVolume.self) {
            $0.volume.setAside == .diverged || $0.leftWrites != nil || snapshot.bindingAdvice(for: $0) != nil
        }
        return doubtful.compactMap { finding(overview.summary(of: $0)) } + spread(in: snapshot)
    }

    /// The data of services while backups are not set up.
    static func withoutBackups(in snapshot: Snapshot, at now: Timestamp) -> [Finding] {
        guard BackupOverview(snapshot: snapshot, now: now).unsavedPlaces != nil else { return [] }
        let alert = Alert(
            .backupMissing, about: .cluster, reason: "services keep data, and the cluster makes no backups",
            advice: ("Set them up, or give --reminder off", "clusterctl backup configure --target TARGET"))
        return [Finding(alert, for: .volume)]
    }

    /// Standby copies and CSI volumes.
    static func reported(_ overview: VolumeOverview) -> [Finding] {
        let snapshot = overview.snapshot
        let late = snapshot.all(VolumeCopies.self).compactMap { copies -> Finding? in
            guard let record = copies.primaryID.flatMap({ snapshot.volume(copies.volume.name, on: $0) }),
                record.volume.lineage == copies.id, let reason = overview.warning(about: copies, of: record)
            else { return nil }
            let kind: Alert.Kind = snapshot.isServed(copies) ? .copyTooOld : .volumeProblem
            let alert = Alert(
                kind, about: object(record.volume.name, record.volume.labels), key: copies.id, reason: reason)
            return Finding(alert, of: record, snapshot)
        }
        let others = overview.orphans { _ in true } + CSIVolumeOverview(AccessView(whole: snapshot)).summaries
        return late + others.compactMap { finding($0) } + equalNodeIDs(in: snapshot)
    }

    /// CSI plugins that give several nodes one ID. Their volumes would be attached to the wrong node.
    static func equalNodeIDs(in snapshot: Snapshot) -> [Finding] {
        Set(snapshot.all(CSINode.self).flatMap(\.plugins).map(\.name)).sorted().compactMap { plugin in
            var hosts: [String: Set<String>] = [:]
            for (nodeID, instance) in snapshot.nodes(withPlugin: plugin) {
                if let id = instance.nodeID { hosts[id, default: []].insert(nodeID) }
            }
            guard let equal = hosts.filter({ $0.value.count > 1 }).min(by: { $0.key < $1.key }) else { return nil }
            let names = equal.value.map(snapshot.hostname).sorted().prefix(10).joined(separator: ", ")
            let reason =
                "the CSI plugin \(plugin) has the same node ID '\(equal.key.prefix(64))' on \(names), so it cannot tell them "
                + "apart. Give it {{.Node.Hostname}} as the node's name in its command or environment"
            return Finding(
                Alert(.volumeProblem, about: .cluster, key: "plugin \(plugin)", reason: reason), for: .volume)
        }
    }

    private static func object(_ name: String, _ labels: [String: String]?) -> Alert.Object {
        Alert.Object("volume", name: name, stack: labels?[StackLabel.name])
    }

    private static func finding(_ volume: VolumeSummary) -> Finding? {
        volume.warning.map {
            let alert = Alert(.volumeProblem, about: object(volume.name, volume.labels), key: volume.nodeID, reason: $0)
            return Finding(alert, for: .volume, with: volume.labels ?? [:])
        }
    }

    /// Named volumes that the services of a stack are meant to share, but use on several nodes.
    private static func spread(in snapshot: Snapshot) -> [Finding] {
        // By stack and volume.
        var uses: [[String]: [(record: ClusterVolume, hasOneSlot: Bool)]] = [:]
        for record in snapshot.all(ClusterVolume.self, where: { !$0.slots.isEmpty }) where snapshot.counts(record) {
            for spec in record.slots.compactMap({ snapshot.service(usingSlot: $0)?.spec }) {
                guard let stack = spec.stack, spec.labels?[Label.replicatedData.name] != "true",
                    spec.taskTemplate.containerSpec?.mounts?.contains(where: {
                        $0.localVolumeName == record.volume.name
                    })
                        == true
                else { continue }
                uses[[stack, record.volume.name], default: []].append((record, spec.hasOneSlot))
            }
        }
        return uses.compactMap { key, uses in
            let hosts = Set(uses.map(\.record.hostname)).sorted()
            guard hosts.count > 1, uses.contains(where: \.hasOneSlot) else { return nil }
            let alert = Alert(
                .volumeProblem, about: Alert.Object("volume", name: key[1], stack: key[0]), key: "spread in \(key[0])",
                reason:
                    "the services of \(key[0]) that share the volume \(key[1]) run on \(hosts.joined(separator: ", ")), and each "
                    + "node has its own data. 'clusterctl volume bind TASK NODE' brings them together")
            return Finding(alert, of: uses[0].record, snapshot)
        }
    }
}
