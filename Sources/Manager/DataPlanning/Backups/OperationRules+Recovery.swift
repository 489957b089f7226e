import DockerAPI
package import Model
import Planning
import Platform
import Store

/// The operations that restore backups of volumes.
extension OperationRules {
    /// A backup replaces the volume of its name on the target. If the target has none, the volume's tasks go there, and the backups of
    /// their other volumes with them.
    package func recovery(of backup: VolumeBackup, _ request: OperationRequest) throws -> VolumeOperation {
        let snapshot = view.snapshot
        try checkRights(forFolders: [backup.volume])
        let named = snapshot.volumes(named: backup.volume.name).filter(snapshot.counts)
        let own = named.filter { backup.isOf($0) && $0.isReleased != true && view.shows($0) }
        let home = own.first { $0.slots.contains(where: backup.slots.contains) } ?? own.first
        let chosen = try request.target.map { try view.findNode($0) }
        let usual = home.flatMap { snapshot.isUp($0.nodeID) ? snapshot.get(Node.self, $0.nodeID) : nil }
        if let name = request.name { return try copy(backup, named: name, on: chosen ?? usual) }
        if home?.state ?? .expected == .expected { try refuseWhileStarting(backup.slots) }
        if let node = chosen ?? usual, let record = named.first(where: { $0.nodeID == node.id }) {
            return try replace(record, on: node, by: backup)
        }
        guard let home, !home.slots.isEmpty || home.state == .missing else {
            return try copy(backup, named: backup.volume.name, on: chosen)
        }
        let group = VolumeGroup.restoring(home, snapshot)
        let backups = group.records.compactMap { record in
            record.id == home.id ? backup : snapshot.backups(of: record).last { $0.createdAt <= backup.createdAt }
        }
        let without = group.records.filter { record in !backups.contains { $0.volume.name == record.volume.name } }
        let loadsDump = { (slot: String) in snapshot.service(usingSlot: slot)?.spec.loadCommand != nil }
        guard without.allSatisfy({ $0.slotsAndOwner.contains(where: loadsDump) }) || request.allowsEmpty == true else {
            throw Refusal(
                .invalid,
                "its tasks also use the volume \(VolumeWait.names(without)), which has no backup. With --empty they start without it"
            )
        }
        return try relocation(of: group, to: try chosen ?? bestTarget(for: group), from: backups)
    }

    /// A task that has just lost its binding is about to create the volume, on a node that is not known yet.
    private func refuseWhileStarting(_ slots: [String]) throws(Refusal) {
        for slot in slots {
            let tasks = view.snapshot.service(usingSlot: slot).map { view.snapshot.tasks(ofService: $0.id) } ?? []
            let newest = tasks.filter { $0.slotName == slot && $0.desiredState <= .running }.max {
                $0.createdAt < $1.createdAt
            }
            guard let newest else { continue }
            let isStarting = newest.status.state < .running && now - newest.updatedAt < .seconds(30)
            guard isStarting || newest.nodeID.map({ view.snapshot.has(Node.self, $0) }) == false else { continue }
            throw Refusal(.invalid, "\(slot) is starting without this data. Run the command again in a few seconds")
        }
    }

    /// Restores a group on another node.
    func relocation(of group: VolumeGroup, to target: Node, from backups: [VolumeBackup]) throws -> VolumeOperation {
        try checkRights(for: group)
        for backup in backups { try view.check(.write, backup) }
        if let objection = group.objection(to: target, PlacementContext(view.snapshot)) {
            throw Refusal(.invalid, objection)
        }
        if view.snapshot.isUp(group.nodeID), group.records.allSatisfy({ $0.state == .present }),
            let obstacle = group.obstacle
        {
            throw Refusal(.invalid, obstacle)
        }
        try checkFolders(group.records.map(\.volume), on: target)
        try refuseBusy(group.names, on: target.id)
        if let name = group.names.first(where: { name in
            view.snapshot.operations.contains { !$0.phase.isOver && $0.concerns(name, on: group.nodeID) }
        }) {
            throw Self.busy(name)
        }
        return try recovery(of: group, on: target, from: backups)
    }

    /// Restores the volumes that have these backups, without checking that their tasks can run on the target.
    func recovery(of group: VolumeGroup, on target: Node, from backups: [VolumeBackup]) throws -> VolumeOperation {
        let volumes = backups.compactMap { backup -> NodeVolume? in
            group.records.first { $0.volume.name == backup.volume.name }?.volume.restored(from: backup)
        }
        let folders = backups.filter(\.volume.isFolder)
        let contains = { (outer: VolumeBackup, inner: VolumeBackup) in
            outer.id != inner.id && Files.isWithin(inner.volume.name, outer.volume.name)
        }
        // The backup of a folder has the files of those inside it, unless theirs is newer.
        let fetched = backups.filter { inner in
            !folders.contains { contains($0, inner) && $0.createdAt >= inner.createdAt }
        }
        return recovery(volumes, from: fetched, replacing: group.nodeID, on: target)
    }

    private func replace(_ record: ClusterVolume, on node: Node, by backup: VolumeBackup) throws -> VolumeOperation {
        let group = VolumeGroup(of: [record], on: node.id, view.snapshot)
        try checkRights(for: group)
        let name = record.volume.name
        guard record.volume.mounting == nil else {
            throw Refusal(
                .invalid, "the volume \(name) on \(record.hostname) has the driver \(record.volume.driver). Use --as")
        }
        try checkTarget(node, for: record.volume)
        let others = view.snapshot.volumes(onNode: node.id).filter { !Files.isWithin($0.volume.name, name) }
        if let sharing = sharing(of: record) {
            throw Refusal(.invalid, "\(sharing). 'clusterctl backup restore --as' restores it under a new name")
        }
        try checkFolders([record.volume], on: node, besides: group.records + others)
        if group.records.allSatisfy({ $0.state == .present }), let obstacle = group.obstacle(to: [record]) {
            throw Refusal(.invalid, "\(obstacle). 'clusterctl backup restore --as' restores it under a new name")
        }
        return recovery([record.volume.restored(from: backup)], from: [backup], replacing: node.id, on: node)
    }

    /// A new volume that no slot is bound to. Under another name it belongs to no stack, and has no copies.
    private func copy(_ backup: VolumeBackup, named name: String, on node: Node?) throws -> VolumeOperation {
        var volume = backup.volume
        volume.lineage = volume.lineage.map { _ in Identifier.randomHex(bytes: 16) }
        if name != volume.name {
            guard ObjectName.isValid(name), name.utf8.count <= 255 else {
                throw Refusal(
                    .invalid,
                    "the name of a volume has 2 to 255 letters, digits, '_', '.' and '-', and begins with a letter or digit"
                )
            }
            guard view.snapshot.volumes(named: name).isEmpty else {
                throw Refusal(.invalid, "a volume \(name) exists already")
            }
            (volume.name, volume.owner, volume.options) = (name, nil, volume.options?.filter { $0.key == "size" })
            volume.folderKind = nil
            volume.target = nil
            volume.labels = volume.labels?.filter { !VolumeLabel.isReserved($0.key) }
            // The copy leaves its stack, unless the caller would lose it that way.
            let apart = volume.labels?.filter { $0.key != StackLabel.name }
            if view.policy?.allows(.write, .volume, labels: apart ?? [:]) ?? true { volume.labels = apart }
        }
        try view.check(.write, .volume, with: volume.labels)
        // A service of another team that is about to create a volume of this name must not find this one.
        guard view.policy?.allows(.write, .volume) ?? true || view.snapshot.volumes(named: name).allSatisfy(view.shows)
        else {
            throw Refusal(.invalid, "a volume \(name) exists already. Use --as")
        }
        let fitting = view.snapshot.all(Node.self) { $0.isActive && (try? checkTarget($0, for: volume)) != nil }
        guard let target = node ?? fitting.first(where: { $0.description.hostname == backup.hostname }) ?? fitting.first
        else {
            throw Refusal(.invalid, "no node can take the volume \(name). Name one to see the reason")
        }
        try checkTarget(target, for: volume)
        try checkFolders([volume], on: target)
        guard view.snapshot.volume(name, on: target.id) == nil else {
            throw Refusal(
                .invalid,
                "\(target.description.hostname) has a volume \(name) already. Name that node to replace it, or use --as"
            )
        }
        return recovery([volume], from: [backup], replacing: "", on: target)
    }

    private func checkTarget(_ node: Node, for volume: NodeVolume) throws {
        let host = node.description.hostname
        let advice = "Once 'clusterctl node ls' shows it as down, a restore that names no node goes to another one"
        guard node.status.state == .ready else { throw Refusal(.invalid, "\(host) is not ready. \(advice)") }
        guard volume.lineage == nil || node.has(.btrfs) else {
            throw Refusal(.invalid, "\(host) lacks the package btrfs-progs")
        }
        try refuseBusy([volume.name], on: node.id)
    }

    private func recovery(
        _ volumes: [NodeVolume], from backups: [VolumeBackup], replacing sourceID: String, on target: Node
    ) -> VolumeOperation {
        // The only volume may have another name than its backup.
        let names = volumes.count == 1 ? volumes.map(\.name) : backups.map(\.volume.name)
        let ids = Dictionary(zip(names, backups.map(\.id))) { first, _ in first }
        return VolumeOperation(
            id: identifiers.next(), .recovery(backups: ids), volumes, from: sourceID, to: target.id, at: now)
    }
}

extension NodeVolume {
    /// It keeps its driver and its lineage, whatever those were at the time of the backup.
    fileprivate func restored(from backup: VolumeBackup) -> NodeVolume {
        var volume = self
        (volume.size, volume.labels, volume.isLost) = (backup.volume.size, backup.volume.labels, nil)
        return volume
    }
}
