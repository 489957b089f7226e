package import Model
package import Planning
import Platform
import Store

/// The further rules for operations on folders of the nodes.
extension OperationRules {
    /// A folder is a part of its node, so reading or writing its files takes the right that mounting it takes.
    package func checkRights(forFolders volumes: [NodeVolume]) throws(Refusal) {
        for volume in volumes where volume.isFolder {
            try view.check(.admin, .service, with: volume.labels, for: "the directory \(volume.name) of a node")
        }
    }

    /// Why a restore in place would undo the work of another stack, which keeps data in the folder or in one inside it; nil if it would not.
    /// A folder that contains this one keeps its other files.
    package func sharing(of record: ClusterVolume) -> String? {
        guard record.volume.isFolder else { return nil }
        let snapshot = view.snapshot
        let inside = snapshot.volumes(onNode: record.nodeID).filter {
            Files.isWithin($0.volume.name, record.volume.name)
        }
        let services = inside.flatMap(\.slots).compactMap(snapshot.service(usingSlot:))
        let stacks = Set(
            services.compactMap { service in service.spec.stack.map { view.shows(service) ? $0 : "(hidden)" } })
        guard stacks.count > 1 else { return nil }
        return "the stacks \(stacks.sorted().joined(separator: " and ")) share \(record.volume.name)"
    }

    /// Refuses a node that cannot work on folders, or on which one of them overlaps a folder that is in use.
    ///
    /// - Parameter own: the records that the operation is about.
    func checkFolders(_ volumes: [NodeVolume], on node: Node, besides own: [ClusterVolume] = []) throws(Refusal) {
        let (snapshot, host) = (view.snapshot, node.description.hostname)
        for folder in volumes.map(\.name) where NodeVolume.isFolder(folder) {
            for other in snapshot.volumes(onNode: node.id)
            where other.volume.isFolder && FolderPath.overlap(other.volume.name, folder)
                && !own.contains(where: { $0.id == other.id })
            {
                guard let service = other.slots.lazy.compactMap(snapshot.service(usingSlot:)).first else { continue }
                let user = view.shows(service) ? "the service \(service.name ?? "")" : "another service"
                throw Refusal(
                    .invalid,
                    "\(folder) overlaps the directory \(other.volume.name), in which \(user) keeps data on \(host)")
            }
        }
    }

    /// A move that a drain begins. It leaves out what a user would not expect to move.
    package func unnamedMove(_ record: ClusterVolume, _ request: OperationRequest) throws -> VolumeOperation {
        var move = try move(record, request)
        move.folderLimit = FolderPath.largeSize
        for folder in move.volumes where folder.isFolder {
            guard folder.folderKind == .mountPoint || folder.size ?? 0 > FolderPath.largeSize else { continue }
            throw Refusal(
                .invalid,
                "the directory \(folder.name) is "
                    + "\(folder.folderKind == .mountPoint ? "a mount point" : "very large"), and moves only when it "
                    + "is named. Run 'clusterctl volume move --node \(record.hostname) \(folder.name)' first"
            )
        }
        return move
    }
}
