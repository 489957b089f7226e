import Engine
import Model
import Platform

/// The driver `martlet`: each volume is a btrfs subvolume in the node's pool.
struct MartletDriver: VolumeDriver {
    let pool: PoolVolumes
    let leases: VolumeLeases

    func create(_ volume: inout Volume) async throws {
        let lineage = Identifier.randomHex(bytes: 16)
        volume.lineage = lineage
        let settings = try Self.settings(volume.options, of: volume)
        try await pool.change(lineage, describedAs: NodeVolume(volume)) { try await $0.createData() }
        try await FileSystem(path: pool.folder(of: lineage)).sync()
        if settings.failsOver { try await leases.begin(lineage) }
    }

    func change(_ volume: Volume, to options: [String: String]) async throws -> Bool {
        guard let lineage = volume.lineage else { return false }
        var changed = volume
        changed.options = options
        let settings = try Self.settings(options, of: volume)
        try await pool.change(lineage, describedAs: NodeVolume(changed)) { _ in }
        if settings.failsOver, !volume.settings.failsOver { try await leases.begin(lineage) }
        return true
    }

    private static func settings(_ options: [String: String], of volume: Volume) throws(EngineError) -> VolumeSettings {
        do { return try VolumeSettings(options) } catch {
            throw EngineError(.invalid, "create \(volume.name): \(error)")
        }
    }

    func remove(_ volume: Volume) async throws {
        guard let lineage = volume.lineage else { return }
        try await pool.delete(lineage)
        leases.forget(lineage)
    }

    func mount(_ volume: Volume, for run: VolumeRun?) async throws -> String {
        guard let lineage = volume.lineage, try await pool.indexes()[lineage] != nil,
            Files.exists(pool.data(of: lineage))
        else {
            throw EngineError(
                .notFound,
                "the pool of this node has no data of the volume \(volume.name). 'clusterctl volume promote' uses a copy"
            )
        }
        if let run {
            try leases.register(run, on: lineage)
            if volume.settings.failsOver { try await leases.require(lineage, for: volume.name) }
            if volume.settings.snapshotsBeforeUpdates { try await snapshotIfUpdated(lineage, for: run.container) }
        }
        return pool.data(of: lineage)
    }

    private func snapshotIfUpdated(_ lineage: String, for container: ContainerSpecification) async throws {
        guard let service = container.labels["com.docker.swarm.service.name"] else { return }
        let parts = [[container.image], container.entrypoint, container.command, container.environment]
        let program = Digest.hex(Digest.sha256(try JSON.encode(parts)).prefix(8))
        try await pool.change(lineage) { volume in
            guard let former = volume.index.programs.updateValue(program, forKey: service), former != program else {
                return
            }
            try await volume.takeSnapshot(.update)
            volume.index.prune()
        }
    }

    func unmount(_ volume: Volume, for containerID: String, isLast: Bool) {
        if let lineage = volume.lineage { leases.unregister(containerID, from: lineage) }
    }

    func folder(of volume: Volume) -> String? { volume.lineage.map(pool.data) }
}

extension Volume {
    /// The defaults for volumes of other drivers.
    var settings: VolumeSettings { VolumeSettings(stored: lineage == nil ? nil : options) }

    /// A volume of this node with the description that another node has sent. Only the leader can choose its driver.
    init(_ described: NodeVolume, labels: [String: String], at now: Timestamp) {
        self.init(name: described.name, createdAt: now)
        self.labels = labels
        guard described.lineage != nil else { return }
        (driver, lineage, options) = (VolumeSettings.driver, described.lineage, described.options ?? [:])
    }
}

extension NodeVolume {
    /// The description for an index or another node, with all labels.
    init(_ volume: Volume) {
        self.init(name: volume.name, owner: volume.owner, labels: volume.labels)
        (lineage, options) = (volume.lineage, volume.lineage == nil ? nil : volume.options)
    }
}
