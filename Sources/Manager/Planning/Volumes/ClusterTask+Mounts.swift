package import Model
import Platform
package import Store

/// The places on its node in which a task keeps data.
extension ClusterTask {
    /// A mount of a local volume or of a folder.
    package struct DataMount {
        package let mount: Mount
        /// The mount's source, with placeholders filled in.
        package let source: String
        /// The name of its record: the source, or an outer folder that contains it.
        package let name: String
    }

    /// Whether it writes to a folder of its node, or reads one that another service of its stack writes to.
    package var mayHaveFolder: Bool {
        spec.containerSpec?.mounts?.contains {
            $0.folder != nil && ($0.readOnly != true || labels?[Label.volumeGroup.name] != nil)
        } ?? false
    }

    /// Its mounts of local volumes and of folders on a node.
    package func dataMounts(nodeID: String, _ node: NodeDescription?) -> [DataMount] {
        guard let mounts = spec.containerSpec?.mounts else { return [] }
        let expand = { (source: String) in
            guard source.contains(byte: "{") else { return source }
            return (try? TaskPlaceholders(self, nodeID: nodeID, node: node).expand(source)) ?? source
        }
        let shared =
            labels?[Label.volumeGroup.name]?.split(byte: ",").map(String.init).filter(NodeVolume.isFolder) ?? []
        let folders = mounts.compactMap(\.writableFolder).map(expand) + shared
        return mounts.compactMap { mount in
            if let name = mount.localVolumeName.map(expand) { return DataMount(mount: mount, source: name, name: name) }
            guard let path = mount.folder.map(expand), let root = FolderPath.root(of: path, among: folders) else {
                return nil
            }
            return DataMount(mount: mount, source: path, name: root)
        }
    }

    /// The names of its local volumes and folders on a node, with placeholders filled in.
    package func localVolumeNames(
        nodeID: String, _ node: NodeDescription?, where isWanted: (Mount) -> Bool = { _ in true }
    ) -> [String] {
        dataMounts(nodeID: nodeID, node).filter { isWanted($0.mount) }.map(\.name)
    }

    /// The anonymous volumes that earlier tasks of its slot have left on all nodes, without those of other teams.
    package func anonymousVolumes(in snapshot: Snapshot) -> [ClusterVolume] {
        snapshot.volumes(ownedBy: slotName).filter { team(mounting: nil)?.mayMount($0.volume) ?? true }
    }

    /// Notes which folders its node creates, and which data it copies. Called when the task gets that node.
    mutating func prepareData(on nodeID: String, _ snapshot: Snapshot) {
        guard spec.hasLocalVolume || mayHaveFolder else { return }
        let copies = DataChange.copies(for: self, snapshot).filter { $0.change.record.nodeID == nodeID }
        let required = copies.filter(\.change.requiresCopy).map(\.target)
        let mayCreate = labels?[StackLabel.name] != nil && labels?[Label.lostNode.name] != "replace"
        let created = dataMounts(nodeID: nodeID, snapshot.read(Node.self, nodeID, \.description)).filter { place in
            guard place.mount.writableFolder != nil, place.mount.bindOptions?.createMountpoint == nil else {
                return false
            }
            let record = snapshot.volume(place.name, on: nodeID)
            if record?.state == .requested || copies.contains(where: { $0.target == place.mount.target }) {
                return true
            }
            // A folder that has had data must not come back empty. A directory must not take the place of a file or a share.
            guard record?.volume.folderKind == nil || place.source != place.name, !snapshot.isKnownAsNoData(place.name)
            else { return false }
            return mayCreate || snapshot.volumes(named: place.name).contains { $0.isReleased == true }
        }
        changeData { data in
            data.createdMounts = created.isEmpty ? nil : created.map(\.mount.target)
            data.copies = copies.isEmpty ? nil : Dictionary(copies.map { ($0.target, $0.change.use.source) }) { $1 }
            data.requiredCopies = required.isEmpty ? nil : required
        }
    }
}
