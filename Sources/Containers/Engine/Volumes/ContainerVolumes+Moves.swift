package import Model
package import Platform
import Synchronization

/// The steps by which volumes leave this node and arrive on it. Each of them can be repeated after a crash.
extension ContainerVolumes {
    /// The folder in which an operation collects data. It is on the file system of the volumes.
    package var incomingDirectory: String { store.local.incoming }

    /// The operation that holds each held volume, by the volume's name.
    package var holds: [String: String] { store.holds.withLock { $0 } }

    /// Keeps further containers from mounting the volume, also after a restart of the daemon.
    ///
    /// - Throws: `EngineError.conflict` while containers still have it mounted. It is held all the same.
    package func hold(_ name: String, by operationID: String) async throws {
        await store.locks.enter(name)
        defer { store.locks.leave(name) }
        guard store.volume(name) != nil else { throw VolumeStore.missing(name) }
        try await store.setHold(of: name, to: operationID)
        try refuseMounted(name)
    }

    /// Lets containers mount the volume again, if this operation holds it.
    package func release(_ name: String, from operationID: String) async throws {
        await store.locks.enter(name)
        defer { store.locks.leave(name) }
        if holds[name] == operationID { try await store.setHold(of: name, to: nil) }
    }

    /// Adds a volume whose data exists already.
    ///
    /// - Parameter folder: for a plain volume, the folder in `incomingDirectory` that has its `_data`.
    package func install(_ volume: Volume, from folder: String?) async throws {
        await store.locks.enter(volume.name)
        defer { store.locks.leave(volume.name) }
        guard store.volume(volume.name) == nil else {
            throw EngineError(.invalid, "a volume \(volume.name) exists there already")
        }
        try Volume.check(name: volume.name)
        let local = store.local
        try await runOnThread(named: "volume") { try local.add(volume, from: folder) }
        store.set(volume.name, to: volume)
        tell("create", volume.name)
    }

    /// Gives a volume a name that no service mounts, such as `db.old-20260102-030405`.
    ///
    /// - Parameter prepare: lets the volume's driver change the new description.
    package func setAside(
        _ name: String, as reason: NodeVolume.SetAside, at now: Timestamp,
        prepare: (inout Volume) async throws -> Void
    ) async throws {
        await store.locks.enter(name)
        defer { store.locks.leave(name) }
        guard let volume = store.volume(name) else { return }
        try refuseMounted(name)
        var aside = store.aside(volume, as: reason, at: now)
        try await prepare(&aside)
        let (local, renamed) = (store.local, aside)
        try await runOnThread(named: "volume") { try local.rename(name, to: renamed) }
        store.holds.withLock { $0[name] = nil }
        store.set(aside.name, to: aside)
        store.set(name, to: nil)
    }

    /// Makes a plain volume that is set aside the data of a volume that does not exist.
    package func reinstate(_ name: String, as volume: Volume) async throws {
        for locked in [volume.name, name] { await store.locks.enter(locked) }
        defer { for locked in [name, volume.name] { store.locks.leave(locked) } }
        guard store.volume(volume.name) == nil else {
            throw EngineError(.invalid, "a volume \(volume.name) exists there already")
        }
        try refuseMounted(name)
        let local = store.local
        try await runOnThread(named: "volume") { try local.reinstate(name, as: volume) }
        store.holds.withLock { $0[name] = nil }
        store.set(volume.name, to: volume)
        store.set(name, to: nil)
    }

    /// Replaces the description of a volume that is held.
    package func describe(_ volume: Volume) async throws {
        await store.locks.enter(volume.name)
        defer { store.locks.leave(volume.name) }
        try await store.save(volume)
    }

    /// Makes a volume that is set aside of the plain folder that a converted volume has left.
    package func setPlainDataAside(of name: String, by operationID: String, at time: Timestamp) async throws {
        guard var plain = store.volume(name) else { return }
        let (data, folder) = (store.local.data(name), "\(incomingDirectory)/\(operationID)")
        if Files.exists(data) {
            try Files.createDirectories(folder, mode: 0o711)
            try Files.rename(data, to: folder + "/_data")
        }
        guard Files.exists(folder + "/_data") else { return }
        plain.driver = "local"
        plain.options = [:]
        plain.lineage = nil
        try await install(store.aside(plain, as: .moved, at: time), from: folder)
    }

    private func refuseMounted(_ name: String) throws(EngineError) {
        guard let container = mounting(name).first else { return }
        throw EngineError(.conflict, "the container \(container.prefix(12)) still uses the volume \(name)")
    }
}

extension VolumeStore {
    /// The description of a volume once it is set aside. It is no longer anonymous, and belongs to no stack.
    package func aside(_ volume: Volume, as reason: NodeVolume.SetAside, at now: Timestamp) -> Volume {
        let stem = volume.name.prefix(volume.isAnonymous ? 12 : 200)
        let name = "\(stem).\(NodeVolume.SetAside.suffix(at: now))"
        var aside = volume.independent(
            named: self.volume(name) == nil ? name : "\(name)-\(Identifier.randomHex(bytes: 3))")
        aside.labels[Label.setAside.name] = reason.rawValue
        return aside
    }
}
