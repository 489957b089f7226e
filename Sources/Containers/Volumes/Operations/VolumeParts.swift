import Engine
import Model
import Platform

/// The parts of a node that jobs work with, and the changes that concern both the engine and the pool.
struct VolumeParts: Sendable {
    let volumes: ContainerVolumes
    let pool: PoolVolumes
    let leases: VolumeLeases
    let rsync: Rsync
    let containers: ContainerEngine
    let host: VolumeHost
    let loop: EventLoop
    let pauseTurn = Gate(width: 1)
    let cloneTurn = Gate(width: 1)
    let gatewayPort = GatewayPort()

    var folders: NodeFolders { NodeFolders(containers: containers, host: host, loop: loop) }
    var pause: BackupPause { BackupPause(containers: containers, host: host, time: loop.time, turn: pauseTurn) }

    func restic(_ repository: BackupRepository) -> Restic {
        Restic(repository: repository, host: host, loop: loop, gateway: gatewayPort)
    }

    /// A volume that a backup may read, and the path of its data. A folder of the host is described like a plain volume.
    func source(named name: String) throws(EngineError) -> (volume: Volume, path: String) {
        var volume = volumes.store.volume(name)
        var path = volume.flatMap(volumes.store.folder)
        if let entry = folders.store[name], entry.kind.isData {
            volume = Volume(name: name)
            volume?.arrivedBy = entry.arrivedBy
            path = name
        }
        guard let volume, let path, Files.exists(path) else {
            throw EngineError(.notFound, "the node no longer has the volume \(name)")
        }
        guard volumes.holds[name] == nil, folders.store[name]?.hold == nil else {
            throw EngineError(.conflict, "the volume \(name) is being moved or replaced")
        }
        return (volume, path)
    }

    /// Deletes the data that an operation has made for a volume which it could not install. The node keeps its standby copy.
    func discardData(of lineage: String?, preparedBy operationID: String) async throws {
        guard let lineage, try await pool.indexes()[lineage]?.preparedBy == operationID,
            !volumes.store.all.contains(where: { $0.lineage == lineage })
        else { return }
        try await pool.change(lineage) { try await $0.deletePreparedData() }
    }

    /// Gives a volume another name, and a lineage of its own without copies.
    ///
    /// - Parameters:
    ///   - keepsCopy: whether its snapshots stay as a standby copy of the volume that it was.
    ///   - mark: by which an undo finds it. See `UndoStep.mark`.
    func setAside(_ name: String, as reason: NodeVolume.SetAside, keepsCopy: Bool, mark: String? = nil) async throws {
        guard let volume = volumes.store.volume(name) else { return }
        if let lineage = volume.lineage, try await isLost(lineage, of: volume) { return try await volumes.remove(name) }
        try await volumes.setAside(name, as: reason, at: loop.time.wall) { aside in
            aside.arrivedBy = mark
            aside.previousLabels = mark == nil ? nil : volume.labels
            guard let lineage = volume.lineage else { return }
            (aside.lineage, aside.options) = (Self.lineage(after: volume), ["size": "1M"])
            try await pool.fork(lineage, into: NodeVolume(aside), keepsCopy: keepsCopy)
            leases.forget(lineage)
        }
        Logger("volumes").info("volume set aside", ["volume": name, "reason": reason.rawValue])
    }

    private func isLost(_ lineage: String, of volume: Volume) async throws -> Bool {
        _ = try await pool.indexes()
        return ![lineage, Self.lineage(after: volume)].map(pool.data).contains(where: Files.exists)
    }

    /// The same in each attempt, and another one each time the volume has come to this node.
    private static func lineage(after volume: Volume) -> String {
        lineage(from: "\(volume.lineage ?? "") \(volume.createdAt)")
    }

    static func lineage(from text: String) -> String { Digest.hex(Digest.sha256(Array(text.utf8)).prefix(16)) }

    /// Turns data that has lost its volume, as by a damaged `volume.json`, into a volume that is set aside. A copy may take its place then.
    func rescueData(of lineage: String) async throws {
        guard let index = try await pool.indexes()[lineage], Files.exists(pool.data(of: lineage)),
            !volumes.store.all.contains(where: { $0.lineage == lineage })
        else { return }
        let found = Volume(index.volume, labels: index.volume.labels ?? [:], at: loop.time.wall)
        var aside = volumes.store.aside(found, as: .diverged, at: loop.time.wall)
        (aside.lineage, aside.options) = (Identifier.randomHex(bytes: 16), ["size": "1M"])
        // In this order, a crash between the two leaves an empty entry and not nameless data.
        try await volumes.install(aside, from: nil)
        try await pool.fork(lineage, into: NodeVolume(aside), keepsCopy: true)
    }
}
