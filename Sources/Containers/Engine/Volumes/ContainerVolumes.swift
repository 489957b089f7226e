import Images
import Model
import Platform
import Synchronization

/// Which containers use which volumes. It creates, fills, mounts and removes the volumes of `VolumeStore` accordingly.
///
/// Nothing of this is counted on disk. The engine registers all containers at its start, so it is right after a crash.
package final class ContainerVolumes: Sendable {
    /// A reason why a volume is mounted.
    struct Holder: Hashable, Sendable {
        let container: String
        /// Identifies a copy of files into or out of a stopped container; nil for the container's run.
        var copy: String?
    }

    private struct State {
        /// The containers that have a volume, running or not, by its name.
        var users: [String: Set<String>] = [:]
        var holders: [String: Set<Holder>] = [:]
        var needs = ServiceNeeds.known(VolumeNeeds())
    }

    package let store: VolumeStore
    private let directories: ContainerDirectories
    private let events: EngineEvents
    private let state = Mutex(State())
    private let log = Logger("containers")

    init(_ store: VolumeStore, directories: ContainerDirectories, events: EngineEvents) {
        self.store = store
        self.directories = directories
        self.events = events
    }

    // MARK: Volumes

    /// What this node knows about the volumes that services need, whether they have containers or not.
    package var needs: ServiceNeeds {
        get { state.withLock { $0.needs } }
        set { state.withLock { $0.needs = newValue } }
    }

    /// Creates a volume, or returns the one that has its name. That one gets the wanted options if its driver can change them.
    ///
    /// - Parameter check: refuses a volume before it is changed.
    func create(_ wanted: Volume, check: (Volume) throws -> Void = { _ in }) async throws -> Volume {
        await store.locks.enter(wanted.name)
        defer { store.locks.leave(wanted.name) }
        let (volume, isNew) = try await store.ensure(wanted)
        if isNew { tell("create", volume.name) }
        try check(volume)
        return try await store.applyOptions(of: wanted) ?? volume
    }

    /// The containers that have the volume mounted, sorted.
    package func mounting(_ name: String) -> [String] {
        state.withLock { $0.holders[name] ?? [] }.map(\.container).sorted()
    }

    /// Runs `body` while no container mounts or unmounts the volume.
    package func holdingName(_ name: String, _ body: @Sendable () async throws -> Void) async rethrows {
        await store.locks.enter(name)
        defer { store.locks.leave(name) }
        try await body()
    }

    /// The containers that have the volume, running or not.
    func users(of name: String) -> [String] { state.withLock { $0.users[name] ?? [] }.sorted() }

    /// Removes a volume that no container has.
    package func remove(_ name: String, force: Bool = false) async throws {
        await store.locks.enter(name)
        defer { store.locks.leave(name) }
        guard let volume = store.volume(name) else {
            if force { return }
            throw VolumeStore.missing(name)
        }
        let users = users(of: name)
        guard users.isEmpty else {
            throw EngineError(
                .conflict, "remove \(name): volume is in use - [\(users.prefix(20).joined(separator: ", "))]")
        }
        try await store.remove(name, isForced: force)
        events.post("volume", "destroy", id: name, attributes: ["driver": volume.driver])
    }

    // MARK: Creation and removal of containers

    /// Notes that a container has its volumes, which keeps them from being removed.
    ///
    /// - Parameter isRunning: true for a container whose volumes a former daemon has mounted.
    func register(_ container: ContainerSpecification, isRunning: Bool = false) {
        state.withLock { state in
            for name in container.mounts.compactMap(\.volumeName) {
                state.users[name, default: []].insert(container.id)
                if isRunning { state.holders[name, default: []].insert(Holder(container: container.id)) }
            }
        }
    }

    /// Has the volumes reported again after a container outside of services has come or gone. Such a container keeps them from moving.
    func reportUse(by container: ContainerSpecification) {
        let hasNamedVolume = container.mounts.contains { $0.volumeName != nil && $0.volume?.isAnonymous != true }
        if container.standalone != nil, hasNamedVolume { store.wakeListener() }
    }

    /// Creates the volumes of a container that do not exist yet, and refuses those that its team may not mount.
    func create(for container: ContainerSpecification) async throws {
        for mount in container.mounts {
            guard let name = mount.volumeName else { continue }
            var wanted = Volume(name: name)
            wanted.driver = mount.volume?.driver ?? ""
            wanted.options = mount.volume?.driverOptions ?? [:]
            wanted.labels = mount.volume?.labels ?? [:]
            if mount.volume?.isAnonymous == true {
                wanted.labels[Volume.anonymousLabel] = ""
                if let owner = container.volumeOwner {
                    wanted.labels.merge(Volume.labels(ownedBy: owner, at: mount.target)) { $1 }
                }
            }
            try mount.checkName()
            _ = try await create(wanted, check: mount.check)
        }
    }

    /// Copies the image's files into empty volumes.
    ///
    /// - Parameter areMounted: false at the creation, when only plain folders can be filled; true at the first start.
    func fill(for container: ContainerSpecification, areMounted: Bool) async throws {
        let root = paths(container).root
        for mount in container.mounts {
            guard let name = mount.volumeName, let path = mount.volume?.path, mount.volume?.skipsImageContent != true
            else { continue }
            let isPlain = store.isPlain(name)
            guard isPlain || areMounted else { continue }
            await store.locks.enter(name)
            defer { store.locks.leave(name) }
            let folder = isPlain ? store.local.folder(name) : nil
            try await runOnThread(named: "volume-copy") {
                guard let users = container.users else {
                    return try Self.fill(path, in: folder, for: mount, from: root)
                }
                // The root shows mapped owners. A mapped mount of the volume turns them back.
                let mapped = try users.mappedMount(of: folder ?? path, for: mount.target)
                let top = "/proc/self/fd/\(mapped.rawValue)/."
                try users.ownNewFiles()
                try Self.fill(
                    top + (path.after(bytes: folder ?? path) ?? ""), in: folder == nil ? nil : top, for: mount,
                    from: root)
                _ = consume mapped
            }
        }
    }

    /// - Parameter folder: the folder that contains a plain volume.
    private static func fill(_ volume: String, in folder: String?, for mount: ContainerMount, from root: String) throws
    {
        let root = try RootDirectory(path: root)
        if let subpath = mount.volume?.subpath {
            return try VolumePart(volume: volume, path: subpath).fill(from: root, mount.target)
        }
        try VolumeFilling(volume: volume, scratchDirectory: folder).fill(from: root, mount.target)
    }

    /// Notes that a container is gone.
    ///
    /// - Parameter removesAnonymous: removes its anonymous volumes, unless another container has them or they pass to the next one.
    func forget(_ container: ContainerSpecification, removesAnonymous: Bool) async {
        // A release that failed has left them mounted.
        await unmount(container.mounts, for: Holder(container: container.id))
        state.withLock { state in
            for name in container.mounts.compactMap(\.volumeName) {
                state.users[name] = state.users[name]?.subtracting([container.id]).nonEmpty
            }
        }
        for mount in container.mounts where removesAnonymous && mount.volume?.isAnonymous == true {
            guard let name = mount.volumeName, let volume = store.volume(name), volume.owner == nil,
                users(of: name).isEmpty
            else { continue }
            do { try await remove(name) } catch {
                log.warning("cannot remove an anonymous volume", ["volume": name, "error": "\(error)"])
            }
        }
    }

    // MARK: Mounts

    /// Mounts the volumes of a container that starts, and returns its mounts with their paths on the host.
    ///
    /// - Parameter earlierSeeds: the layers with which earlier containers have mounted its seeded volumes, by the
    ///   volumes' names.
    func mountForRun(of container: ContainerSpecification, cgroup: String, earlierSeeds: [String: String] = [:])
        async throws -> [ContainerMount]
    {
        let run = VolumeRun(container: container, cgroup: cgroup)
        let mounts = try await mount(container.mounts, for: Holder(container: container.id), run: run)
        try await seed(mounts, after: earlierSeeds)
        let paths = paths(container)
        let parts = mounts.enumerated().compactMap { place, mount in
            mount.volume?.subpath.map { (paths.part(place), VolumePart(volume: mount.volume?.path ?? "", path: $0)) }
        }
        if parts.isEmpty { return mounts }
        try await runOnThread(named: "volume-parts") {
            try VolumePart.unmountAll(in: paths.parts)
            for (target, part) in parts { try part.mount(at: target) }
        }
        return mounts
    }

    /// Gives mounted volumes the project's files. This waits for the start, because the previous task may write to them
    /// until then.
    private func seed(_ mounts: [ContainerMount], after earlierSeeds: [String: String]) async throws {
        for mount in mounts {
            guard let name = mount.volumeName, let volume = SeededVolume(mount.volume) else { continue }
            await store.locks.enter(name)
            defer { store.locks.leave(name) }
            let (folder, isPlain) = (store.local.folder(name), store.isPlain(name))
            let problem = try await runOnThread(named: "volume-seed") {
                try volume.prepare(in: folder, isPlain: isPlain, earlierSeed: earlierSeeds[name])
            }
            try await store.relabel(name) { $0[Label.outdated.name] = problem }
        }
    }

    /// Unmounts parts of volumes (`volume-subpath`) and mapped volumes from the host. They are needed there
    /// only while the runtime creates the container.
    func unmountParts(of container: ContainerSpecification) async throws {
        guard container.users != nil || container.mounts.contains(where: { $0.volume?.subpath != nil }) else { return }
        let folder = paths(container).parts
        try await runOnThread(named: "volume-parts") { try VolumePart.unmountAll(in: folder) }
    }

    /// Undoes `mountForRun`, as far as that got.
    func unmountAfterRun(of container: ContainerSpecification) async {
        do { try await unmountParts(of: container) } catch {
            log.warning("cannot unmount parts of volumes", ["container": container.id, "error": "\(error)"])
        }
        await unmount(container.mounts, for: Holder(container: container.id))
    }

    /// Mounts the volumes among these mounts, and returns the mounts with their paths on the host. Call `unmount` also after an error.
    func mount(_ mounts: [ContainerMount], for holder: Holder, run: VolumeRun? = nil) async throws -> [ContainerMount] {
        var result = mounts
        for (place, mount) in mounts.enumerated() {
            guard let name = mount.volumeName else { continue }
            await store.locks.enter(name)
            defer { store.locks.leave(name) }
            let path = try await store.mount(name, for: holder.container, run: run)
            result[place].volume = mount.volume ?? VolumeUse()
            result[place].volume?.path = path
            state.withLock { _ = $0.holders[name, default: []].insert(holder) }
            let details = ["destination": mount.target, "read/write": "\(!mount.isReadOnly)", "propagation": ""]
            tell("mount", name, details.merging(["container": holder.container]) { $1 })
        }
        return result
    }

    /// Gives back the volumes that the holder has. A volume stays mounted until its last holder gives it back.
    func unmount(_ mounts: [ContainerMount], for holder: Holder) async {
        for name in mounts.compactMap(\.volumeName) {
            await store.locks.enter(name)
            defer { store.locks.leave(name) }
            let others = state.withLock { state -> Set<Holder>? in
                guard state.holders[name]?.remove(holder) != nil else { return nil }
                state.holders[name] = state.holders[name]?.nonEmpty
                return state.holders[name] ?? []
            }
            // A plugin knows one mount for each container.
            guard let others, !others.contains(where: { $0.container == holder.container }) else { continue }
            do {
                try await store.unmount(name, for: holder.container, isLast: others.isEmpty)
                tell("unmount", name, ["container": holder.container])
            } catch {
                log.warning(
                    "cannot unmount a volume", ["volume": name, "container": holder.container, "error": "\(error)"])
            }
        }
    }

    /// Unmounts the volumes that a former daemon mounted for containers which have ended since.
    func unmountUnused() async {
        for volume in store.all where volume.isLocal && !volume.options.isEmpty || store.driver(of: volume) != nil {
            await store.locks.enter(volume.name)
            defer { store.locks.leave(volume.name) }
            guard state.withLock({ $0.holders[volume.name] == nil }) else { continue }
            try? await store.unmount(volume.name, for: "", isLast: true)
        }
    }

    private func paths(_ container: ContainerSpecification) -> ContainerPaths {
        ContainerPaths(id: container.id, directories: directories)
    }

    func tell(_ action: String, _ name: String, _ more: [String: String] = [:]) {
        guard let volume = store.volume(name) else { return }
        events.post("volume", action, id: name, attributes: ["driver": volume.driver].merging(more) { $1 })
    }
}

extension Set {
    fileprivate var nonEmpty: Self? { isEmpty ? nil : self }
}
