package import Model
package import Planning
package import Platform
import Store

/// Checks what a caller asks of volumes, and makes the operations for it. Nothing is stopped for a request that cannot succeed.
package struct OperationRules {
    package let view: AccessView
    package let now: Timestamp
    package var identifiers: any IdentifierSource = RandomIdentifiers()

    package init(view: AccessView, now: Timestamp, identifiers: any IdentifierSource = RandomIdentifiers()) {
        (self.view, self.now, self.identifiers) = (view, now, identifiers)
    }

    private var snapshot: Snapshot { view.snapshot }

    /// The one volume of a name that the caller can mean. Copies that were given up count only if there is no other.
    ///
    /// - Parameter node: the node that has it, if the caller has named one.
    package func record(named name: String, on node: String?, for access: AccessPolicy.Access) throws -> ClusterVolume {
        let name = NodeVolume.isFolder(name) ? FolderPath.normalized(name) : name
        let former = snapshot.awaitedVolumes.first { $0.volume.shortName == name && $0.hostname == node }?.nodeID
        // A token that may not read nodes knows the ID from its list of volumes.
        let listed = snapshot.volumes(named: name).first { $0.nodeID == node && view.shows($0) }?.nodeID
        let nodeID = try former ?? listed ?? node.map { try view.findNode($0).id }
        // Messages show the beginning of the name of an anonymous volume.
        let named = snapshot.volumes(named: name)
        let all = (named.isEmpty ? snapshot.all(ClusterVolume.self) { $0.volume.shortName == name } : named).filter {
            view.shows($0) && snapshot.counts($0) && $0.nodeID == nodeID ?? $0.nodeID
        }
        let used = all.filter { $0.isReleased != true }
        let found = used.isEmpty ? all : used
        guard let record = found.first else {
            throw Refusal(
                .notFound,
                "\(node ?? "the cluster") has no volume \(name.prefix(255)). 'clusterctl volume ls --cluster' lists them"
            )
        }
        guard found.count == 1 else {
            let hosts = found.map(\.hostname).sorted().prefix(10).joined(separator: ", ")
            throw Refusal(.invalid, "several nodes have a volume \(name): \(hosts). Choose one with --node")
        }
        try view.check(access, record)
        if access != .read { try checkRights(forFolders: [record.volume]) }
        return record
    }

    // MARK: Moves

    package func move(_ record: ClusterVolume, _ request: OperationRequest) throws -> VolumeOperation {
        guard record.volume.mounting == nil else {
            throw Refusal(
                .invalid,
                "the data of the volume \(record.volume.name) is not on its node, but stored by its driver or on a network share"
            )
        }
        let group = try stoppable(record)
        let isAlone = request.options != nil && !snapshot.contains(Node.self) { $0.id != record.nodeID && $0.isActive }
        let target =
            try (request.target ?? (isAlone ? record.nodeID : nil)).map { try view.findNode($0) }
            ?? bestTarget(for: group)
        guard target.id != record.nodeID else {
            guard let options = request.options else {
                throw Refusal(.invalid, "the volume \(record.volume.name) is on \(record.hostname) already")
            }
            try checkConversion(of: record.volume, in: group, on: target, to: options)
            return operation(.conversion(options: options), [record.volume], from: target.id, to: target.id)
        }
        if let objection = group.objection(to: target, PlacementContext(snapshot)) {
            throw Refusal(.invalid, objection)
        }
        if group.records.contains(where: { $0.volume.lineage == nil }),
            let node = [snapshot.get(Node.self, record.nodeID), target].first(where: { $0?.has(.rsync) == false })
        {
            throw Refusal(.invalid, "\(node?.description.hostname ?? "") lacks rsync. Run 'apt install rsync' there")
        }
        for node in [snapshot.get(Node.self, record.nodeID), target].compactMap(\.self) {
            try checkFolders(group.records.map(\.volume), on: node, besides: group.records)
        }
        try refuseBusy(group.names, on: target.id)
        if let options = request.options { try checkConversion(of: record.volume, in: group, on: target, to: options) }
        var move = operation(
            .move(converting: request.options.map { [record.volume.name: $0] } ?? [:]), group.records.map(\.volume),
            from: record.nodeID, to: target.id)
        move.bandwidth = request.bandwidth ?? VolumeSettings.defaultBandwidth
        guard VolumeSettings.bandwidths.contains(move.bandwidth) else {
            throw Refusal(.invalid, "the bandwidth must be 64K or more")
        }
        move.images = Set(group.tasks.compactMap(\.spec.containerSpec?.image)).sorted()
        move.neededPaths = group.otherPaths.isEmpty ? nil : group.otherPaths
        return move
    }

    /// The first record of each group whose tasks a drain leaves on a node. The volumes of drills cannot move, and are removed soon.
    package func groupsKeeping(tasksOn node: Node) -> [ClusterVolume] {
        var (first, seen) = ([ClusterVolume](), Set<String>())
        for record in snapshot.volumes(onNode: node.id)
        where !seen.contains(record.id) && record.volume.drillID == nil
            && record.slots.contains(where: { snapshot.service(usingSlot: $0)?.spec.leavesDataBehind == false })
        {
            first.append(record)
            seen.formUnion(VolumeGroup(of: [record], on: node.id, snapshot).records.map(\.id))
        }
        return first
    }

    /// A node with copies of the volumes, or else the one with the fewest volumes.
    func bestTarget(for group: VolumeGroup) throws -> Node {
        guard !view.all(Node.self).isEmpty else {
            throw Refusal(
                .forbidden,
                "Permission denied: \(view.caller) lacks read permission on node, which is needed to move a volume")
        }
        let context = PlacementContext(snapshot)
        let copies = group.records.compactMap { $0.volume.lineage.flatMap { snapshot.get(VolumeCopies.self, $0) } }
        let rank = { (node: Node) in
            (
                -copies.count { $0[standby: node.id] == .complete },
                snapshot.volumes(onNode: node.id).count
                    + snapshot.operations.count { $0.targetID == node.id && !$0.phase.isOver }, node.id
            )
        }
        let nodes = view.all(Node.self).filter { $0.id != group.nodeID && snapshot.isUp($0.id) }.sorted {
            rank($0) < rank($1)
        }
        if let node = nodes.first(where: { group.objection(to: $0, context) == nil }) { return node }
        let reasons = nodes.prefix(3).compactMap { group.objection(to: $0, context) }
        throw Refusal(
            .invalid,
            (["no other node can take the volume \(VolumeWait.names(group.records))"] + reasons).joined(separator: ". ")
        )
    }

    private func checkConversion(
        of volume: NodeVolume, in group: VolumeGroup, on target: Node, to options: [String: String]
    ) throws {
        do { _ = try VolumeSettings(options) } catch { throw Refusal(.invalid, error.description) }
        guard target.has(.btrfs) else {
            throw Refusal(.invalid, "\(target.description.hostname) lacks the package btrfs-progs")
        }
        guard volume.lineage == nil else {
            throw Refusal(
                .invalid, "the volume \(volume.name) has the driver martlet already. Change its options in the service")
        }
        guard volume.owner == nil, !volume.isFolder else {
            throw Refusal(
                .invalid, "an anonymous volume or a bind mount cannot be converted. Mount a named volume instead")
        }
        for service in group.services {
            for mount in service.spec.taskTemplate.containerSpec?.mounts ?? []
            where mount.volumeOptions?.driverConfig?.name == "local" && mount.source == volume.name {
                throw Refusal(
                    .invalid,
                    "\(service.name ?? "") specifies the driver local for \(mount.source ?? ""). Leave the driver out first"
                )
            }
        }
    }

    // MARK: Restores

    package func restore(_ record: ClusterVolume, to snapshotID: String) throws -> VolumeOperation {
        _ = try stoppable(record)
        return operation(.restore(snapshotID: snapshotID), [record.volume], from: record.nodeID, to: record.nodeID)
    }

    private func stoppable(_ record: ClusterVolume) throws -> VolumeGroup {
        let group = VolumeGroup(of: [record], on: record.nodeID, snapshot)
        try checkRights(for: group)
        guard let node = snapshot.get(Node.self, record.nodeID), snapshot.isUp(node.id) else {
            let advice =
                record.volume.lineage == nil ? "Bring it back first" : "'clusterctl volume promote' uses a standby copy"
            throw Refusal(
                .invalid, "\(record.hostname), which has the volume \(record.volume.name), is down. \(advice)")
        }
        try refuseBusy(group.names, on: node.id)
        if let obstacle = group.obstacle { throw Refusal(.invalid, obstacle) }
        return group
    }

    // MARK: Promotions

    /// The one volume of a name that has standby copies.
    package func copies(named name: String, on node: String?) throws -> VolumeCopies {
        let nodeID = try node.map { try view.findNode($0).id }
        let found = snapshot.all(VolumeCopies.self) { copies in
            copies.volume.name == name && !copies.isRemoved && !copies.standbys.isEmpty && view.shows(copies)
                && nodeID.map { copies.primaryID == $0 || copies[standby: $0] != nil } ?? true
        }
        let lost = found.filter { !snapshot.isServed($0) }
        guard let copies = lost.first ?? found.first else {
            throw Refusal(.notFound, "no node has a standby copy of the volume \(name.prefix(255))")
        }
        guard lost.count <= 1 else {
            throw Refusal(.invalid, "several volumes \(name) have lost their node. Choose one with --node")
        }
        try view.check(.write, copies)
        return copies
    }

    /// - Parameter age: of a node's copy of a lineage; nil if the node has not told the leader.
    package func promotion(
        of copies: VolumeCopies, _ request: OperationRequest, isAutomatic: Bool = false,
        age: (_ lineage: String, _ nodeID: String) -> Duration?
    ) throws -> VolumeOperation {
        let (name, sourceID) = (copies.volume.name, copies.primaryID ?? "")
        guard !snapshot.isServed(copies) else {
            throw Refusal(
                .invalid,
                "\(snapshot.hostname(of: sourceID)) is up and has the volume \(name). 'clusterctl volume move' loses no data"
            )
        }
        let group = VolumeGroup(of: [snapshot.volume(name, on: sourceID)].compactMap(\.self), on: sourceID, snapshot)
        try checkRights(for: group)
        let others = group.records.compactMap { $0.volume.lineage.flatMap { snapshot.get(VolumeCopies.self, $0) } }
        let all = (others.isEmpty ? [copies] : others).filter { $0.id == copies.id || !$0.standbys.isEmpty }
        let behind = group.records.filter { record in !all.contains { $0.id == record.volume.lineage } }
        guard behind.isEmpty || request.allowsEmpty == true else {
            throw Refusal(
                .invalid,
                "its tasks also use the volume \(VolumeWait.names(behind)), which has no copy. 'clusterctl volume promote --empty' starts them without it"
            )
        }
        let targetID = try request.target.map { try view.findNode($0).id }
        let candidates = copies.standbys.compactMap { standby -> (setbacks: Int, age: Duration, nodeID: String)? in
            guard standby.nodeID == targetID ?? standby.nodeID, let node = snapshot.get(Node.self, standby.nodeID),
                snapshot.isUp(node.id),
                group.services.allSatisfy({ $0.fits(on: node) }) || targetID != nil,
                all.allSatisfy({ snapshot.volume($0.volume.name, on: node.id).map(snapshot.counts) != true })
            else { return nil }
            let ages = all.compactMap { $0[standby: node.id] == .complete ? age($0.id, node.id) : nil }
            // A node whose disk is full may have the newest copy, because its pool has room.
            let failures = snapshot.operations.count {
                $0.concerns(lineage: copies.id) && $0.targetID == node.id && $0.hasTargetFailed
            }
            return ages.count == all.count
                ? (failures + (node.problem == nil ? 0 : 1), ages.max() ?? .zero, node.id) : nil
        }
        guard let best = candidates.min(by: { $0 < $1 }) else {
            throw Refusal(
                .invalid,
                "\(request.target.map { "\($0) has no" } ?? "no node has a") usable copy of \(all.map(\.volume.name).joined(separator: " and ")). "
                    + "It must be complete, on a node that is up, fulfils the constraints and has no volume of that name"
            )
        }
        try refuseBusy(all.map(\.volume.name), on: best.nodeID)
        if snapshot.operations.contains(where: { !$0.phase.isOver && $0.concerns(lineage: copies.id) }) {
            throw Self.busy(name)
        }
        return operation(.promotion(isAutomatic: isAutomatic), all.map(\.volume), from: sourceID, to: best.nodeID)
    }

    // MARK: All operations

    private func operation(
        _ kind: VolumeOperation.Kind, _ volumes: [NodeVolume], from source: String, to target: String
    ) -> VolumeOperation {
        VolumeOperation(id: identifiers.next(), kind, volumes, from: source, to: target, at: now)
    }

    func refuseBusy(_ names: [String], on nodeID: String) throws(Refusal) {
        for operation in snapshot.operations where snapshot.awaits(nodeID, in: operation) {
            // A directory contains those below it. The operation that came second would find its path taken.
            let busy = operation.volumes.first { volume in
                operation.concerns(volume.name, on: nodeID)
                    && names.contains { volume.isFolder ? FolderPath.overlap($0, volume.name) : $0 == volume.name }
            }
            if let busy { throw Self.busy(busy.name) }
        }
    }

    static func busy(_ name: String) -> Refusal {
        Refusal(
            .invalid,
            "another operation on the volume \(name) has not finished. 'clusterctl volume ls --cluster' shows it"
        )
    }

    func checkRights(for group: VolumeGroup) throws(Refusal) {
        try checkRights(forFolders: group.records.map(\.volume))
        guard view.policy?.allows(.write, .volume) == false else { return }
        guard group.records.allSatisfy({ view.allows(.write, $0) }),
            (group.services + group.globalTasks.compactMap { view.snapshot.get(Service.self, $0.serviceID) })
                .allSatisfy({ view.allows(.write, $0) })
        else {
            throw Refusal(
                .forbidden,
                "Permission denied: \(view.caller) may not change all volumes and services that this affects. Ask an administrator"
            )
        }
    }
}
