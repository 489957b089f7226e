internal import Model
internal import Platform
internal import Store

/// The further rules for operations on folders of the nodes.
extension OperationRules {
    /// A folder is a part of its node, so reading or writing its files takes the right that mounting it takes.
    func checkRights(forFolders volumes: [NodeVolume]) throws(Refusal) {
        for volume in volumes where volume.isFolder {
            try view.check(.admin, .service, with: volume.labels, for: "the folder \(volume.name) of a node")
        }
    }

    /// Refuses to replace the folders of a group if another stack keeps data in them.
    func checkFolders(of group: VolumeGroup, on node: Node) throws(Refusal) {
        let stacks = Set(group.services.compactMap(\.spec.stack))
        if stacks.count > 1 {
            throw Refusal(
                .invalid,
                "the stacks \(stacks.sorted().joined(separator: " and ")) share \(VolumeWait.names(group.records))")
        }
        try checkFolders(group.records.map(\.volume), on: node, besides: group.records)
    }

    /// Refuses a node that cannot work on folders, or on which one of them overlaps a folder that is in use.
    ///
    /// - Parameter own: the records that the operation is about.
    func checkFolders(_ volumes: [NodeVolume], on node: Node, besides own: [ClusterVolume] = []) throws(Refusal) {
        let (snapshot, host) = (view.snapshot, node.description.hostname)
        for folder in volumes.map(\.name) where NodeVolume.isFolder(folder) {
            guard node.reportsFolders else {
                throw Refusal(.invalid, "\(host) runs an earlier version of clusterd. Upgrade it first")
            }
            for other in snapshot.volumes(onNode: node.id)
            where other.volume.isFolder && FolderPath.overlap(other.volume.name, folder)
                && !own.contains(where: { $0.id == other.id })
            {
                guard let service = other.slots.lazy.compactMap(snapshot.service(usingSlot:)).first else { continue }
                let user = view.shows(service) ? "the service \(service.name ?? "")" : "another service"
                throw Refusal(
                    .invalid,
                    "\(folder) overlaps the folder \(other.volume.name), in which \(user) keeps data on \(host)")
            }
        }
    }

    /// A move that a drain begins. It leaves out what a user would not expect to move.
    func unnamedMove(_ record: ClusterVolume, _ request: OperationRequest) throws -> VolumeOperation {
        var move = try move(record, request)
        move.folderLimit = FolderPath.largeSize
        for folder in move.volumes where folder.isFolder {
            guard folder.folderKind == .mountPoint || folder.size ?? 0 > FolderPath.largeSize else { continue }
            throw Refusal(
                .invalid,
                "the folder \(folder.name) is \(folder.folderKind == .mountPoint ? "a mount point" : "very large"), and moves "
                    + "only when it is named. Run 'clusterctl volume move --node \(record.hostname) \(folder.name)' first"
            )
        }
        return move
    }
}
