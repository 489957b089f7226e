import DockerAPI
import Engine
public import HTTP
import Model
import Platform

/// The leader's requests about the volumes of this node. The leader has checked the caller's rights.
public struct NodeVolumeRoutes: Sendable {
    private let work: NodeVolumeWork
    private var parts: VolumeParts { work.parts }

    public init(_ work: NodeVolumeWork) { self.work = work }

    /// Adds the routes.
    public func register(in router: inout Router) {
        router.get("/volumes/{name}/snapshots") { request in
            let lineage = try find(request).lineage
            return try .json(try await parts.pool.indexes()[lineage]?.snapshots.filter { $0.kind != .copy } ?? [])
        }
        router.change(.post, "/volumes/{name}/snapshots") { try await create($0) }
        router.change(.delete, "/volumes/{name}/snapshots/{snapshot}") { request in
            try await parts.pool.change(try find(request).lineage) { volume in
                let snapshot = try volume.index.snapshot(called: try request.capture("snapshot"))
                volume.index.snapshots.removeAll { $0 == snapshot }
            }
            return HTTPResponse(.noContent)
        }
        router.change(.post, ReleaseSnapshotRequest.path) {
            try .json(try await takeSnapshots(try await $0.decode(ReleaseSnapshotRequest.self)))
        }
        router.change(.post, "/volumes/{name}/clone") { try await clone($0) }
        router.change(.post, CloneRequest.path) { try await clone(try await $0.decode(CloneRequest.self)) }
        router.change(.delete, "/volumes/{name}") { request in
            let name = try request.capture("name")
            if NodeVolume.isFolder(name) {
                try await parts.folders.remove(name)
            } else {
                try await parts.volumes.remove(name)
            }
            return HTTPResponse(.noContent)
        }
        // These end when the leader closes the connection.
        router.get(DataPlace.writtenPath) { _ in
            var written: [String: Int64] = [:]
            for container in await parts.containers.list() where container.isAlive && !container.isStandalone {
                written[container.id] = await parts.containers.writtenBytes(container.id)
            }
            return try .json(written)
        }
        router.post(ControllerCall.path) {
            try .json(await work.csi.plugins.perform(try await $0.decode(ControllerCall.self)))
        }
        router.post(VolumeBackupRequest.path) {
            try .json(try await work.backUp(try await $0.decode(VolumeBackupRequest.self)))
        }
        router.post(DrillCheckRequest.path) {
            try .json(try await $0.decode(DrillCheckRequest.self).run(in: parts.containers))
        }
        router.post(BackupRepository.unlockPath) {
            try await parts.restic(try await $0.decode(BackupRepository.self)).removeStaleLocks()
            return HTTPResponse(.noContent)
        }
    }

    private func find(_ request: HTTPRequest) throws -> (volume: Volume, lineage: String) {
        try find(try request.capture("name"))
    }

    private func find(_ name: String) throws -> (volume: Volume, lineage: String) {
        guard let volume = parts.volumes.store.volume(name), let lineage = volume.lineage else {
            throw EngineError(
                .notFound, "this node has no volume \(name.prefix(255)) of the driver \(VolumeSettings.driver)")
        }
        return (volume, lineage)
    }

    private func create(_ request: HTTPRequest) async throws -> HTTPResponse {
        let name = try await request.decode(SnapshotRequest.self).name
        guard name.map({ ObjectName.isValid($0, minimumLength: 1) }) ?? true else {
            throw EngineError(
                .invalid,
                "the name of a snapshot has letters, digits, '_', '.' and '-', and begins with a letter or digit")
        }
        let snapshot = try await parts.pool.change(try lineageForSnapshot(of: try request.capture("name"))) { volume in
            try volume.index.checkNew(named: name)
            return try await volume.takeSnapshot(.manual, named: name)
        }
        return try .json(snapshot, status: .created)
    }

    private func lineageForSnapshot(of name: String) throws -> String {
        // The last pass of a move may be over, and the snapshot would stay behind.
        guard parts.volumes.holds[name] == nil else {
            throw EngineError(.conflict, "the volume \(name) is being moved or replaced. Try again in a moment")
        }
        return try find(name).lineage
    }

    /// The containers are paused if there are several volumes, because a database may keep its log on one and its tables on another.
    private func takeSnapshots(_ request: ReleaseSnapshotRequest) async throws -> [VolumeSnapshot] {
        let lineages = try request.volumes.map(lineageForSnapshot)
        let take = { @Sendable () -> [VolumeSnapshot] in
            var snapshots: [VolumeSnapshot] = []
            for lineage in lineages {
                let snapshot = try await parts.pool.change(lineage) {
                    try await $0.takeSnapshot(.update, named: ReleaseData.snapshotPrefix + "\(request.release)")
                }
                snapshots.append(snapshot)
            }
            return snapshots
        }
        let snapshots = try await lineages.count > 1 ? parts.pause.during(volumes: request.volumes, take) : take()
        for lineage in lineages { try await parts.pool.change(lineage) { $0.index.prune() } }
        return snapshots
    }

    private func clone(_ request: HTTPRequest) async throws -> HTTPResponse {
        let (body, (volume, _)) = (try await request.decode(SnapshotRequest.self), try find(request))
        let clone = volume.independent(named: body.name ?? "")
        try await parts.create(VolumeParts.Clone(volume: clone, original: volume, snapshot: body.snapshot))
        return HTTPResponse(.created)
    }

    private func clone(_ request: CloneRequest) async throws -> HTTPResponse {
        let clones = try request.clones.map { wanted in
            _ = try lineageForSnapshot(of: wanted.source)
            let original = try find(wanted.source).volume
            var clone = original.independent(named: wanted.name)
            clone.labels = wanted.labels
            return VolumeParts.Clone(volume: clone, original: original)
        }
        try await parts.ensure(clones)
        return HTTPResponse(.created)
    }
}
