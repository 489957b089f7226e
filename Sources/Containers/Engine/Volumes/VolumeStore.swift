import Glibc
import Images
import Model
public import Platform
import Synchronization

/// The node's volumes, whoever keeps their data. It knows nothing of containers: `ContainerVolumes` says which volumes are used.
public final class VolumeStore: Sendable {
    let local: LocalVolumes
    let plugins: VolumePlugins
    private let drivers: [String: any VolumeDriver]
    private let time: any TimeSource
    /// The operation that holds each held volume, by the volume's name. No container can mount those.
    let holds: Mutex<[String: String]>
    private let known: Mutex<[String: Volume]>
    /// Held while a volume is made, mounted, filled or removed.
    let locks = NameLocks()
    private let listener = Mutex<Signal?>(nil)
    private let log = Logger("volumes")

    init(local: LocalVolumes, plugins: VolumePlugins, drivers: [String: any VolumeDriver] = [:], time: any TimeSource)
        throws
    {
        self.time = time
        self.local = local
        self.plugins = plugins
        self.drivers = drivers
        let volumes = Dictionary(try local.load().map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
        known = Mutex(volumes)
        holds = Mutex(volumes.compactMapValues { local.hold(of: $0.name) })
    }

    /// The daemon's own driver of a volume. An installed plugin wins, except over the driver that the managers plan with.
    func driver(of volume: Volume) -> (any VolumeDriver)? {
        guard let driver = drivers[volume.driver] else { return nil }
        return volume.driver == VolumeSettings.driver || (try? plugins.address(of: volume.driver)) == nil ? driver : nil
    }

    /// The folder with a volume's data on this node; nil if a mount or a plugin provides the data.
    public func folder(of volume: Volume) -> String? {
        isPlain(volume.name) ? local.data(volume.name) : driver(of: volume)?.folder(of: volume)
    }

    /// The volumes that were made here, by name.
    public var all: [Volume] { known.withLock { $0.values.sorted { $0.name < $1.name } } }

    /// The volume of that name, if it was made here.
    public func volume(_ name: String) -> Volume? { known.withLock { $0[name] } }

    /// The volume of that name, after a removal or another change that is in progress.
    package func settledVolume(_ name: String) async -> Volume? {
        await locks.enter(name)
        defer { locks.leave(name) }
        return volume(name)
    }

    /// Wakes the signal from now on when a volume is created, changed or removed. It replaces the one before.
    public func notify(_ signal: Signal) { listener.withLock { $0 = signal } }

    func set(_ name: String, to volume: Volume?) {
        known.withLock { $0[name] = volume }
        wakeListener()
    }

    /// Has the volumes reported again.
    package func wakeListener() { listener.withLock { $0 }?.wake() }

    /// Adds labels to a volume. The caller holds the name.
    func add(_ labels: [String: String], to name: String) async throws {
        try await relabel(name) { $0.merge(labels) { $1 } }
    }

    /// Changes the labels of a volume, and writes them only if they differ. The caller holds the name.
    func relabel(_ name: String, _ change: (inout [String: String]) -> Void) async throws {
        guard let present = volume(name) else { throw Self.missing(name) }
        var volume = present
        change(&volume.labels)
        if volume != present { try await save(volume) }
    }

    /// Gives a volume the options of a request for it, if its driver can change them. The caller holds the name.
    func applyOptions(of wanted: Volume) async throws -> Volume? {
        guard var volume = volume(wanted.name), volume.driver == wanted.driver, !wanted.options.isEmpty,
            volume.options != wanted.options, try await driver(of: volume)?.change(volume, to: wanted.options) == true
        else { return nil }
        volume.options = wanted.options
        try await save(volume)
        return volume
    }

    /// Writes the description of a volume. The caller holds the name.
    func save(_ volume: Volume) async throws {
        try await runOnThread(named: "volume") { [local] in try local.describe(volume, in: local.folder(volume.name)) }
        set(volume.name, to: volume)
    }

    /// The caller holds the name.
    func setHold(of name: String, to operationID: String?) async throws {
        guard holds.withLock({ $0[name] }) != operationID else { return }
        try await runOnThread(named: "volume") { [local] in try local.setHold(of: name, to: operationID) }
        holds.withLock { $0[name] = operationID }
    }

    static func missing(_ name: String) -> EngineError {
        EngineError(.notFound, "get \(name.prefix(200)): no such volume")
    }

    /// Makes a volume, or answers the one that has the name already. The caller holds the name.
    func ensure(_ wanted: Volume) async throws -> (volume: Volume, isNew: Bool) {
        if let volume = volume(wanted.name) {
            guard volume.driver == wanted.driver || wanted.driver.isEmpty else {
                throw EngineError(
                    .conflict,
                    "create \(wanted.name.prefix(200)): conflict: volume name must be unique. It exists with the driver \(volume.driver)"
                )
            }
            return (volume, false)
        }
        var volume = wanted
        volume.createdAt = time.wall
        if volume.driver.isEmpty { volume.driver = "local" }
        if volume.isLocal {
            try Volume.check(name: volume.name)
            _ = try LocalVolumeOptions(volume.options, volume: volume.name)
        } else if let driver = driver(of: volume) {
            try Volume.check(name: volume.name)
            try await driver.create(&volume)
        } else {
            do {
                try await plugins.plugin(volume.driver).create(volume.name, options: volume.options)
            } catch let error as EngineError {
                throw EngineError(error.code, "create \(volume.name.prefix(200)): \(error)")
            }
        }
        let (local, made) = (local, volume)
        try await runOnThread(named: "volume") { try local.add(made) }
        set(made.name, to: made)
        return (made, true)
    }

    /// Removes a volume that nothing uses. The caller holds the name.
    ///
    /// - Parameter isForced: forgets it even if its plugin cannot be asked.
    func remove(_ name: String, isForced: Bool = false) async throws {
        guard let volume = volume(name) else { throw Self.missing(name) }
        if let driver = driver(of: volume) {
            try await driver.remove(volume)
        } else if !volume.isLocal {
            do {
                try await plugins.plugin(volume.driver).remove(name)
            } catch {
                guard isForced else { throw error }
                log.warning("a volume is forgotten without its plugin", ["volume": name, "error": "\(error)"])
            }
        }
        let local = local
        try await runOnThread(named: "volume") { try local.remove(volume) }
        holds.withLock { $0[name] = nil }
        set(name, to: nil)
    }

    /// Whether a volume is a plain folder, which is always there.
    func isPlain(_ name: String) -> Bool { volume(name).map { $0.isLocal && $0.options.isEmpty } ?? false }

    /// Has a volume ready on this host for a container; answers where. The caller holds the name.
    func mount(_ name: String, for id: String, run: VolumeRun? = nil) async throws -> String {
        guard let volume = volume(name) else { throw Self.missing(name) }
        guard holds.withLock({ $0[name] }) == nil else {
            throw EngineError(
                .conflict,
                "the volume \(name) is being moved or replaced. 'clusterctl volume ls --cluster' shows its state")
        }
        if let driver = driver(of: volume) { return try await driver.mount(volume, for: run) }
        guard volume.isLocal else { return try await plugins.plugin(volume.driver).mount(name, for: id) }
        let path = local.data(name)
        guard let options = try LocalVolumeOptions(volume.options, volume: name) else { return path }
        try await runOnThread(named: "volume") {
            guard try !Mounts.below(Files.parent(of: path)).contains(path) else { return }
            do { try options.mount(at: path) } catch {
                throw EngineError(.runtime, "error while mounting volume '\(path)'", cause: error)
            }
        }
        return path
    }

    /// A container no longer needs the volume. The caller holds the name.
    ///
    /// - Parameter isLast: no other container uses it.
    func unmount(_ name: String, for id: String, isLast: Bool) async throws {
        guard let volume = volume(name) else { return }
        if let driver = driver(of: volume) { return try await driver.unmount(volume, for: id, isLast: isLast) }
        if !volume.isLocal { return try await plugins.plugin(volume.driver).unmount(name, for: id) }
        guard isLast, !volume.options.isEmpty else { return }
        let path = local.data(name)
        try await runOnThread(named: "volume") { try Mounts.detach(path) }
    }

    /// Bytes of the files in a volume that is a folder here; nil for others.
    public func size(_ volume: Volume) async -> Int64? {
        guard let path = folder(of: volume) else { return nil }
        return try? await runOnThread(named: "volume-size") { try TreeSize.bytes(of: path) }
    }
}
