package import Model
import Planning
import Platform
import Store

/// What backups do with a volume or a folder.
package enum BackupCoverage: Equatable {
    /// Why data is not saved although no user has excluded it.
    package enum Reason: Equatable, CustomStringConvertible {
        /// A plugin or a CSI plugin keeps the data.
        case driver(String)
        /// A volume of the local driver that mounts a share or a device.
        case share
        /// A folder that exceeds `BackupSelection.folderSizeLimit`, has no backup yet, and waits for a label.
        case largeFolder
        /// It waits to be restored after the restore of the cluster.
        case notRestored

        package var description: String {
            switch self {
            case .driver(let name): "the driver \(name) stores its data"
            case .share: "it mounts a share or a device"
            case .largeFolder: "it has more than \(BackupSelection.folderSizeLimit / 1_000_000_000) GB"
            case .notRestored: "it is not restored yet"
            }
        }
    }

    /// Also a new folder whose size is not known. Its node counts it before it reads a file.
    case saved
    /// A label excludes the data, or no label chooses it under `--volumes labelled`.
    case excluded
    case leftOut(Reason)
    /// Not saved: a socket, a folder or share in which no service keeps data, a volume that is set aside or not created yet. Also the
    /// system's directories and shared ones, which `UnsavedData` names.
    case noData
}

extension BackupSelection {
    /// A folder with more bytes than this at its first backup waits for a label.
    static let folderSizeLimit = FolderPath.largeSize

    /// Says whether backups save a volume or a folder, and why not.
    package func coverage(of record: ClusterVolume) -> BackupCoverage {
        if record.volume.mounting != nil {
            guard !record.volume.isFolder else { return .noData }
            let reason: BackupCoverage.Reason = record.volume.driver == "local" ? .share : .driver(record.volume.driver)
            return coverage(leftOut: reason, labels: record.volume.labels ?? [:], services.uses(of: record))
        }
        guard hasData(record) else { return .noData }
        guard includes(record) else { return .excluded }
        if record.awaitedBackup != nil { return .leftOut(.notRestored) }
        guard record.volume.isFolder else { return .saved }
        guard record.volume.size ?? 0 > Self.folderSizeLimit, hasSizeLimit(record) else { return .saved }
        // The slot of a removed service stays bound, but no service is left that could get the label.
        return services.uses(of: record).isEmpty ? .noData : .leftOut(.largeFolder)
    }

    /// The same for a CSI volume, which is never saved.
    func coverage(of volume: CSIVolume) -> BackupCoverage {
        guard !volume.isRemoved, volume.info != nil else { return .noData }
        return coverage(leftOut: .driver(volume.plugin), labels: volume.labels, services.uses(of: volume))
    }

    /// For data that backups cannot save. One label is enough to exclude it, whatever the others say.
    private func coverage(
        leftOut reason: BackupCoverage.Reason, labels: [String: String], _ uses: [MountingServices.Use]
    )
        -> BackupCoverage
    {
        let isInMemory = uses.flatMap(\.mounts).contains { $0.volumeOptions?.driverConfig?.options?["type"] == "tmpfs" }
        guard uses.contains(where: \.writes), !isInMemory else { return .noData }
        let choices =
            uses.compactMap(\.backupChoice) + [labels[Label.backup.name].flatMap(Bool.init)].compactMap(\.self)
        return choices.contains(false) || needsLabel && choices.isEmpty ? .excluded : .leftOut(reason)
    }

    /// Whether it is a folder that is saved only if it is small.
    func hasSizeLimit(_ record: ClusterVolume) -> Bool {
        record.volume.isFolder && choice(for: record) == nil && snapshot.backups(of: record).isEmpty
    }

    // MARK: Messages

    /// A message for each place of data that is left out.
    var leftOut: [String] { messages(for: snapshot.all(ClusterVolume.self)) }

    /// The same for `status`, which has other warnings about volumes that are not restored. Reads no service in most clusters.
    static func warnings(in snapshot: Snapshot) -> [String] {
        let candidates = snapshot.all(ClusterVolume.self) { record in
            guard record.volume.isFolder else { return record.volume.mounting != nil }
            return record.volume.mounting == nil && record.awaitedBackup == nil
                && record.volume.size ?? 0 > folderSizeLimit
        }
        guard !candidates.isEmpty || snapshot.count(CSIVolume.self) > 0 else { return [] }
        return BackupSelection(snapshot).messages(for: candidates)
    }

    /// The messages for these records, and for all CSI volumes. A share has a record on each node that has mounted it.
    private func messages(for records: [ClusterVolume]) -> [String] {
        var messages = Set<String>()
        for record in records {
            if case .leftOut(let reason) = coverage(of: record) { messages.insert(message(for: record, reason)) }
        }
        for volume in snapshot.all(CSIVolume.self) {
            guard case .leftOut(let reason) = coverage(of: volume) else { continue }
            messages.insert(Self.message(about: "the volume \(volume.volumeName)", reason, services.uses(of: volume)))
        }
        return messages.sorted()
    }

    func message(for record: ClusterVolume, _ reason: BackupCoverage.Reason) -> String {
        Self.message(about: record.title, reason, services.uses(of: record))
    }

    private static func message(about subject: String, _ reason: BackupCoverage.Reason, _ uses: [MountingServices.Use])
        -> String
    {
        let fact = "\(subject) is left out of backups: \(reason)"
        guard let use = uses.first(where: \.writes) ?? uses.first else { return fact }
        let paths = use.excludedPaths + use.mounts.prefix(1).map(\.target)
        let exclusion =
            use.mounts.isEmpty
            ? "\(Label.backup)=false" : "\(Label.backupExclude)=\(paths.joined(separator: ","))"
        let service = "the service \(use.service.name ?? "")"
        return switch reason {
        case .driver, .share: "\(fact). Save it in another way, and give \(service) the label \(exclusion)"
        case .largeFolder: "\(fact). Give \(service) the label \(Label.backup)=true to save it, or \(exclusion)"
        case .notRestored: fact
        }
    }
}
