package import Model
import Planning
import Platform
package import Store

/// Finds the services that use a volume or a folder, also while their tasks are not running. Pure.
package struct MountingServices {
    /// One service's use of a volume.
    package struct Use {
        package let service: Service
        /// Empty for an anonymous volume, and for one that only a former version or a sidecar of the service mounts.
        package var mounts: [Mount] = []
        /// Its mounts of paths inside a folder.
        var parts: [Mount] = []
        /// Whether it is an anonymous volume of the service.
        package var isOwner = false

        package var writes: Bool { isOwner || (mounts + parts).contains { $0.readOnly != true } }

        /// The paths in `Label.backupExclude`.
        var excludedPaths: [String] {
            service.spec.labels?[Label.backupExclude.name]?.split(byte: ",").map { String($0).trimmed } ?? []
        }

        /// Whether the service archives the volume itself.
        var isArchived: Bool { mounts.contains { service.spec.archives(mountAt: $0.target) } }

        /// Whether the service's labels say that the volume is backed up; nil if they say nothing.
        var backupChoice: Bool? {
            // A service that mounts only a part of a folder cannot exclude the rest.
            if mounts.isEmpty, !parts.isEmpty, flag(Label.backup.name) == false { return nil }
            // The label is split at commas, so a path that has one is compared in its pieces.
            let listed = "," + excludedPaths.map(\.normalizedSource).joined(separator: ",") + ","
            let isListed = mounts.contains { mount in
                let pieces = mount.target.split(byte: ",").map { String($0).trimmed.normalizedSource }
                return listed.cut(bytes: "," + pieces.joined(separator: ",") + ",").after != nil
            }
            return isListed || isArchived ? false : flag(Label.backup.name)
        }

        func flag(_ label: String) -> Bool? { service.spec.labels?[label].flatMap(Bool.init) }
    }

    package let snapshot: Snapshot
    /// The IDs of services by the normalized sources of their mounts.
    private var bySource: [String: [String]] = [:]

    package init(_ snapshot: Snapshot) {
        self.snapshot = snapshot
        for service in snapshot.all(Service.self) {
            for source in service.spec.taskTemplate.containerSpec?.mounts?.compactMap(\.source) ?? [] {
                bySource[source.normalizedSource, default: []].append(service.id)
            }
        }
    }

    /// Sorted by the IDs of the services.
    package func uses(of record: ClusterVolume) -> [Use] {
        let node = snapshot.get(Node.self, record.nodeID)
        let bound = record.slotsAndOwner.compactMap { slot in
            snapshot.service(ofSlot: slot)?.example(slot: slot.split(byte: ".").last.flatMap { Int($0) })
        }
        // Records list no slots for global services, sidecars, and volumes of other drivers.
        let unlisted = services(mounting: record.volume.name).filter { service in
            if record.volume.mounting != nil { return true }
            guard let group = service.spec.group else {
                return service.spec.isGlobal && node.map { service.fits(on: $0) } == true
            }
            return bound.contains { group.mainNames(service.spec.labels).contains($0.serviceName) }
        }
        let present = snapshot.taskSet(onNode: record.nodeID).filter {
            $0.desiredState <= .running && !$0.mounts(of: record, node?.description).isEmpty
        }
        var uses: [String: Use] = [:]
        for task in bound + unlisted.map({ $0.example(slot: nil) }) + present {
            guard let service = snapshot.get(Service.self, task.serviceID) else { continue }
            var use = uses[service.id] ?? Use(service: service)
            let known = use.mounts
            use.mounts += task.mounts(of: record, node?.description).filter { !known.contains($0) }
            let inner = task.dataMounts(nodeID: record.nodeID, node?.description).filter {
                $0.name == record.volume.name && $0.source != $0.name && !use.parts.contains($0.mount)
            }
            use.parts += inner.map(\.mount)
            use.isOwner = use.isOwner || task.slotName == record.volume.owner
            uses[service.id] = use
        }
        return uses.sorted { $0.key < $1.key }.map(\.value)
    }

    /// The services that mount a CSI volume by its name, or have a task with it.
    func uses(of volume: CSIVolume) -> [Use] {
        let sources = [volume.volumeName, volume.id]
        let claiming = volume.claims.flatMap(\.tasks.keys).compactMap { snapshot.get(ClusterTask.self, $0)?.serviceID }
        return Set(sources.flatMap { bySource[$0] ?? [] } + claiming).sorted().compactMap { id in
            guard let service = snapshot.get(Service.self, id) else { return nil }
            let mounts = (service.spec.taskTemplate.containerSpec?.mounts ?? []).filter {
                $0.type == .cluster && (sources.contains($0.source ?? "") || $0.uses("{{"))
            }
            return mounts.isEmpty ? nil : Use(service: service, mounts: mounts)
        }
    }

    /// The uses of a volume as its backup keeps them.
    func savedUses(of record: ClusterVolume) -> [VolumeBackup.Use] {
        currentUses(of: record).map { use in
            var saved = VolumeBackup.Use(
                service: use.service.name ?? "", stack: use.service.spec.stack, paths: use.mounts.map(\.target))
            let partial = use.mounts.filter { !$0.subpath.isEmpty }.map { ($0.target, $0.subpath) }
            saved.subpaths = Dictionary(partial) { $1 }
            return saved
        }
    }

    private func services(mounting name: String) -> [Service] {
        (bySource[name.normalizedSource] ?? []).compactMap { snapshot.get(Service.self, $0) }
    }
}

extension String {
    /// An absolute path in its normal form. The name of a volume stays as it is.
    package var normalizedSource: String { hasPrefix(bytes: "/") ? FolderPath.normalized(self) : self }
}

extension Mount {
    /// The part of its volume that it shows; empty for the whole.
    var subpath: String { (volumeOptions?.subpath ?? "").split(byte: "/").filter { $0 != "." }.joined(separator: "/") }
}

extension ClusterTask {
    /// Its mounts of a named volume or a folder.
    func mounts(of record: ClusterVolume, _ node: NodeDescription?) -> [Mount] {
        (spec.containerSpec?.mounts ?? []).filter { mount in
            guard var source = mount.source, mount.type ?? .volume == (record.volume.isFolder ? .bind : .volume) else {
                return false
            }
            if mount.uses("{{") {
                source = (try? TaskPlaceholders(self, nodeID: record.nodeID, node: node).expand(source)) ?? source
            }
            return source.normalizedSource == record.volume.name.normalizedSource
        }
    }
}

extension ClusterVolume {
    /// `the folder /srv/db on host1`. A share is on no node.
    package var title: String {
        "the \(volume.isFolder ? "directory" : "volume") \(volume.shortName)"
            + (volume.mounting == nil ? " on \(hostname)" : "")
    }
}
