import Model
import Planning
import Platform
import Store

/// Gives each place of a stack's data a new volume, and each service the mounts of these. Pure.
struct CopyMounts {
    /// The mounts of the copy of one service.
    struct Result {
        var mounts: [Mount] = []
        /// The sources of the mounts that have no backup, and start empty.
        var empty: [String] = []
        /// Whether a mount has data of the backup.
        var hasData = false
    }

    /// A bind mount below these is a socket, a device or a part of the system, so an empty volume cannot stand in for it.
    private static let systemFolders = ["/run/", "/var/run/", "/proc/", "/sys/", "/dev/"]

    private let drill: Drill
    private let data: StackBackups
    private let snapshot: Snapshot
    private var names: CopyNames
    /// The backups that are restored, by the names of their new volumes.
    private(set) var restored: [String: VolumeBackup] = [:]

    init(for drill: Drill, _ data: StackBackups, _ snapshot: Snapshot) {
        self.drill = drill
        self.data = data
        self.snapshot = snapshot
        names = CopyNames(for: drill)
    }

    /// The labels of a new volume.
    static func labels(_ original: [String: String]?, for drill: Drill) -> [String: String] {
        var labels = (original ?? [:]).filter {
            !VolumeLabel.isReserved($0.key) && !$0.key.hasPrefix(bytes: Label.namespace)
        }
        labels[StackLabel.name] = drill.copyName
        labels[Label.drill.name] = drill.id
        return labels
    }

    /// The copy has one task, which gets the data of the lowest slot. That of the other slots is restored too.
    mutating func mounts(of service: Service) -> Result {
        var result = Result()
        var anonymous: [Mount] = []
        for (target, row) in data.anonymousBackups(of: service) {
            let name = restore(row, as: "\(service.name ?? "")\(target)")
            if !anonymous.contains(where: { $0.target == target }) {
                anonymous.append(volume(name, like: Mount(type: .volume, target: target)))
            }
        }
        for mount in service.spec.taskTemplate.containerSpec?.mounts ?? [] {
            guard let source = data.source(of: mount, in: service, slot: 1, on: nil) else {
                guard (mount.type ?? .volume) == .volume else {
                    result.mounts.append(mount)
                    continue
                }
                // Its options could name a share or a folder of the node.
                if !anonymous.contains(where: { [$0.target, $0.target + "/"].contains(mount.target) }) {
                    result.mounts.append(Mount(type: .volume, target: mount.target, readOnly: mount.readOnly))
                }
                continue
            }
            if let copy = restoredMount(for: mount, from: source, in: service) {
                result.mounts.append(copy)
                result.hasData = true
            } else if mount.type == .bind, mount.readOnly == true || !isDirectory(source) {
                result.mounts.append(mount)
            } else {
                // An empty volume has no subpath.
                let key = source + (mount.volumeOptions?.subpath.map { "/\($0)" } ?? "")
                // One volume for all users of a shared folder would bind them to one node.
                let isShared = snapshot.volumes(named: source).contains { $0.volume.folderKind == .shared }
                let name = names.name(for: key, key: "empty \(key) \(isShared ? service.id : "")")
                result.mounts.append(volume(name, like: mount))
                result.empty.append(source)
            }
        }
        result.mounts += anonymous
        result.hasData = result.hasData || !anonymous.isEmpty
        return result
    }

    private mutating func restoredMount(for mount: Mount, from source: String, in service: Service) -> Mount? {
        var rows = data.backups(of: mount, in: service)
        var subpath = rows.first?.volume.folderKind == .file ? "file" : mount.volumeOptions?.subpath
        if rows.isEmpty, mount.type == .bind, let outer = data.folder(containing: source) {
            rows = [outer.row]
            subpath = outer.subpath
        }
        guard let name = rows.map({ restore($0, as: $0.volume.name) }).first else { return nil }
        var copy = volume(name, like: mount)
        copy.volumeOptions?.subpath = subpath
        // The image's files never reach a folder of the node.
        if mount.type == .bind { copy.volumeOptions?.noCopy = true }
        return copy
    }

    private mutating func restore(_ row: VolumeBackup, as original: String) -> String {
        let name = names.name(for: original, key: "backup \(row.id)")
        restored[name] = row
        return name
    }

    /// A mount of a plain volume, whatever driver the original has.
    private func volume(_ name: String, like mount: Mount) -> Mount {
        var copy = Mount(type: .volume, source: name, target: mount.target, readOnly: mount.readOnly)
        copy.volumeOptions = Mount.VolumeOptions()
        copy.volumeOptions?.noCopy = mount.volumeOptions?.noCopy
        copy.volumeOptions?.labels = Self.labels(nil, for: drill)
        return copy
    }

    /// Whether a writable path without a backup is an ordinary directory, as far as the managers know.
    private func isDirectory(_ path: String) -> Bool {
        if (path + "/").hasPrefix(bytes: "/var/log/") { return true }
        guard path != "/", !path.hasSuffix(".sock"),
            !Self.systemFolders.contains(where: { (path + "/").hasPrefix(bytes: $0) })
        else { return false }
        return snapshot.volumes(named: path).compactMap(\.volume.folderKind).allSatisfy {
            [.directory, .mountPoint, .shared].contains($0)
        }
    }
}
