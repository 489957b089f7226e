package import Model
package import Planning
import Platform
import Store

/// The places in which services keep data, for `GET /cluster/data`. Pure.
package struct DataOverview {
    private let view: AccessView
    private let services: [Service]
    private let selection: BackupSelection
    private let archives: ArchiveOverview?

    private var snapshot: Snapshot { view.snapshot }

    /// - Parameters:
    ///   - stack: nil for all services.
    ///   - archives: nil lists archived places as excluded.
    package init(_ view: AccessView, stack: String?, archives: ArchiveOverview? = nil) {
        self.view = view
        self.archives = archives
        services = view.all(Service.self).filter {
            !$0.spec.isOneTimeCommand && $0.spec.drillID == nil && $0.spec.stack == stack ?? $0.spec.stack
        }
        selection = BackupSelection(view.snapshot)
    }

    /// The nodes on which tasks of these services run.
    var nodeIDs: Set<String> { Set(services.flatMap(runningTasks).compactMap(\.nodeID)) }

    /// Sorted by service, path and node.
    ///
    /// - Parameter written: the bytes that containers have written to their own files, by their IDs.
    package func places(written: [String: Int64]) -> [DataPlace] {
        let used = Dictionary(
            grouping: view.all(ClusterVolume.self).flatMap { record in (record.uses ?? []).map { (record, $0) } }
        ) {
            snapshot.service(ofSlot: $1.slot)?.id
        }
        return services.flatMap { service -> [DataPlace] in
            var seen = Set<[String]>()
            // Only the records know where the data of a stopped service is.
            let mounted = runningTasks(of: service).flatMap(records) + (used[service.id] ?? []).map { ($0, $1.target) }
            let local = mounted.filter { view.shows($0.0) && seen.insert([$0.0.id, $0.1]).inserted }
                .compactMap { place(of: $0.0, at: $0.1, in: service) }
            return local + externalPlaces(of: service, besides: local) + largeContainers(of: service, written: written)
        }.sorted { ($0.service, $0.path, $0.node ?? "") < ($1.service, $1.path, $1.node ?? "") }
    }

    private func runningTasks(of service: Service) -> [ClusterTask] {
        snapshot.taskSet(ofService: service.id).filter { $0.desiredState <= .running && $0.status.state.isOnNode }
    }

    /// The records that a task mounts, each with its path in the container.
    private func records(of task: ClusterTask) -> [(ClusterVolume, String)] {
        guard let node = task.nodeID.flatMap({ snapshot.get(Node.self, $0) }) else { return [] }
        let named = task.dataMounts(nodeID: node.id, node.description).compactMap { place in
            snapshot.volume(place.name, on: node.id).map { ($0, place.mount.target) }
        }
        let covered = (task.spec.containerSpec?.mounts ?? []).filter { $0.source?.isEmpty == false }.map(\.target)
        let anonymous = task.anonymousVolumes(in: snapshot).filter { $0.nodeID == node.id }.map {
            ($0, $0.volume.target ?? "")
        }
        return named + anonymous.filter { !covered.contains($0.1) }
    }

    /// Nil for a socket or a file that is only read.
    private func place(of record: ClusterVolume, at path: String, in service: Service) -> DataPlace? {
        let volume = record.volume
        let kind: DataPlace.Kind
        switch volume.folderKind {
        case .system, .unchangedFile: return nil
        case .shared: kind = .sharedFolder
        case .file: kind = .file
        case .directory, .mountPoint: kind = .folder
        case nil where volume.isFolder: kind = .folder
        case nil: kind = volume.mounting != nil ? .externalVolume : volume.owner == nil ? .volume : .anonymousVolume
        }
        var place = DataPlace(of: service.spec, at: path, kind)
        place.source = volume.shortName
        place.node = record.hostname
        place.size = volume.size
        let standbys = volume.lineage.flatMap { snapshot.get(VolumeCopies.self, $0) }?.standbys ?? []
        place.copies = standbys.filter { $0.state == .complete }.map { snapshot.hostname(of: $0.nodeID) }.sorted()
        place.lastBackup = snapshot.backups(of: record).last?.createdAt
        place.unsaved =
            kind == .sharedFolder ? "it is shared by the nodes" : reason(for: selection.coverage(of: record))
        if place.lastBackup != nil, let drill = service.spec.stack.flatMap(snapshot.lastDrill) {
            place.lastDrill = drill.time
            place.drillResult = drill.result
        }
        if place.unsaved != nil, service.spec.archives(mountAt: path), let archive = archives?.status(of: service) {
            place.archive = archive
            place.unsaved = archive.problem
            place.lastBackup = archive.until
            place.lastDrill = archive.lastDrill
            place.drillResult = archive.drillResult
        }
        return place
    }

    /// Why backups do not save a place; nil if they do.
    private func reason(for coverage: BackupCoverage) -> String? {
        switch coverage {
        case .saved, .noData: nil
        case .excluded: "labels exclude it"
        case .leftOut(let reason): reason.description
        }
    }

    /// The volumes whose data is with a plugin or a server.
    private func externalPlaces(of service: Service, besides local: [DataPlace]) -> [DataPlace] {
        (service.spec.taskTemplate.containerSpec?.mounts ?? []).compactMap { mount in
            guard mount.type == .cluster || mount.volumeName != nil && mount.mounting != nil,
                !local.contains(where: { $0.path == mount.target })
            else { return nil }
            var place = DataPlace(of: service.spec, at: mount.target, .externalVolume)
            place.source = mount.source
            place.unsaved = "its driver stores its data"
            return place
        }
    }

    private func largeContainers(of service: Service, written: [String: Int64]) -> [DataPlace] {
        runningTasks(of: service).compactMap { task in
            guard let size = task.status.containerStatus?.containerID.flatMap({ written[$0] }),
                size > DataPlace.listedContainerSize
            else { return nil }
            var place = DataPlace(of: service.spec, at: "/", .container)
            place.node = task.nodeID.map(snapshot.hostname)
            place.size = size
            place.unsaved = "it is deleted with the task"
            return place
        }
    }
}
