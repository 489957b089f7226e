import Glibc
import Images
import Platform

/// The volumes and binds of a container through its life. Who uses a volume is read from the containers' records, so that it is
/// still known after a restart of the daemon.
extension ContainerEngine {
    // MARK: Creation

    /// The specification with all that the container will mount: from its user, its image and other containers.
    func planMounts(
        of specification: ContainerSpecification, _ image: ImageConfiguration
    ) throws(EngineError) -> ContainerSpecification {
        var inherited: [ContainerMount] = []
        for text in specification.volumesFrom ?? [] {
            let parts = text.split(byte: ":", maxSplits: 1).map(String.init)
            var mode = ContainerMount(type: "bind", target: "")
            if parts.count == 2 {
                do { try MountText.apply(mode: parts[1], to: &mode) } catch { throw error.engineError(parts[1]) }
            }
            guard let other = parts.first.flatMap({ try? find($0) }) else {
                // As "not found", clients would take it for a missing image, and pull that.
                throw EngineError(.invalid, Self.missing(parts.first ?? "").message)
            }
            inherited += MountPlan.inherited(other.specification.mounts, isReadOnly: mode.isReadOnly)
        }
        let declared = image.execution?.volumes.map { Array($0.keys) } ?? []
        let plan = MountPlan(imageVolumes: declared, inherited: inherited) { [volumes] target in
            specification.volumeOwner.map { volumes.name(ownedBy: $0, at: target) } ?? Identifier.randomHex(bytes: 32)
        }
        let runtime = try runtimes.wanted(by: specification)
        var result = specification
        result.mounts = try plan.mounts(asked: specification.mounts)
        for (place, mount) in result.mounts.enumerated() {
            if mount.mustBeReadOnlyBelow == true, !runtime.hasRecursiveReadOnly {
                throw EngineError(
                    .unsupported, "the runtime or the kernel cannot make \(mount.target) recursively read-only")
            }
            guard let name = mount.volumeName else { continue }
            if (volumes.volume(name)?.driver ?? mount.volume?.driver ?? "local") == "local" {
                result.mounts[place].volume?.path = volumes.local.data(name)
            }
        }
        return result
    }

    /// Makes the volumes of a new container that do not exist, and refuses binds of what is not there.
    func makeVolumes(_ id: String) async throws {
        let mounts = try record(id).specification.mounts
        try await checkSources(mounts, isStarting: false)
        for mount in mounts { try await ensureVolume(mount, of: try record(id)) }
    }

    private func ensureVolume(_ mount: ContainerMount, of record: ContainerRecord) async throws {
        guard let name = mount.volumeName else { return }
        var wanted = Volume(name: name)
        wanted.driver = mount.volume?.driver ?? ""
        wanted.options = mount.volume?.driverOptions ?? [:]
        wanted.labels = mount.volume?.labels ?? [:]
        if mount.volume?.isAnonymous == true {
            wanted.labels[Volume.anonymousLabel] = ""
            if let owner = record.specification.volumeOwner {
                wanted.labels.merge(Volume.labels(ownedBy: owner, at: mount.target)) { $1 }
            }
        }
        _ = try await makeVolume(wanted)
    }

    /// Makes a volume, or answers the one of that name.
    func makeVolume(_ wanted: Volume) async throws -> Volume {
        await volumes.locks.enter(wanted.name)
        defer { volumes.locks.leave(wanted.name) }
        let (volume, isNew) = try await volumes.ensure(wanted)
        if isNew { tell("create", volume) }
        return volume
    }

    /// Removes what a creation that failed has made.
    func undoCreation(_ id: String) async {
        guard let record = entries[id]?.record else { return }
        entries[id]?.isBeingRemoved = true
        do { try await clear(id) } catch {
            log.warning("cannot remove files of a container", ["container": id, "error": "\(error)"])
        }
        await removeAnonymousVolumes(of: record)
        entries[id] = nil
        try? store.remove(id)
    }

    /// Copies what the image has at the places of empty volumes into them. A volume that is mounted only while a container runs is
    /// filled when the first one starts.
    func fillVolumes(_ id: String, isStarting: Bool) async throws {
        let root = paths(id).root
        for mount in try record(id).specification.mounts {
            guard let name = mount.volumeName, let path = mount.volume?.path, mount.volume?.skipsImageContent != true
            else { continue }
            let isPlain = volumes.isPlain(name)
            guard isPlain || isStarting else { continue }
            await volumes.locks.enter(name)
            defer { volumes.locks.leave(name) }
            let filling = VolumeFilling(volume: path, workshop: isPlain ? volumes.local.folder(name) : nil)
            let part = mount.volume?.subpath.map { VolumePart(volume: path, path: $0) }
            try await runOnThread(named: "volume-copy") {
                let root = try RootDirectory(path: root)
                if let part {
                    try part.fill(from: root, mount.target)
                } else {
                    try filling.fill(from: root, mount.target)
                }
            }
        }
    }

    // MARK: Start and end

    /// Has all that a container mounts ready on this host; answers whether there are volumes.
    func openVolumes(_ id: String) async throws -> Bool {
        let record = try record(id)
        var mounts = record.specification.mounts
        try await checkSources(mounts, isStarting: true)
        for (place, mount) in mounts.enumerated() {
            guard let name = mount.volumeName else { continue }
            // The daemon may have ended before it made them.
            if record.startedAt == nil { try await ensureVolume(mount, of: record) }
            await volumes.locks.enter(name)
            defer { volumes.locks.leave(name) }
            let path = try await volumes.mount(name, for: id)
            mounts[place].volume = mount.volume ?? VolumeUse()
            mounts[place].volume?.path = path
            if let volume = volumes.volume(name) {
                tell(
                    "mount", volume,
                    [
                        "container": id, "destination": mount.target, "read/write": "\(!mount.isReadOnly)",
                        "propagation": "",
                    ])
            }
        }
        if mounts != record.specification.mounts {
            let settled = mounts
            try update(id) { $0.specification.mounts = settled }
        }
        try await mountParts(id, mounts)
        return mounts.contains { $0.type == "volume" }
    }

    /// Gives the volumes of a container that has ended back. One that others use stays mounted.
    func closeVolumes(_ id: String) async {
        do { try await unmountParts(id) } catch {
            log.warning("cannot unmount parts of volumes", ["container": id, "error": "\(error)"])
        }
        for name in Set((entries[id]?.record.specification.mounts ?? []).compactMap(\.volumeName)) {
            await volumes.locks.enter(name)
            defer { volumes.locks.leave(name) }
            // It may have been started again meanwhile.
            guard entries[id].map({ !$0.record.isAlive && $0.record.state != .starting }) ?? true else { continue }
            do {
                try await volumes.unmount(name, for: id, isLast: !isMounted(name, besides: id))
                if let volume = volumes.volume(name) { tell("unmount", volume, ["container": id]) }
            } catch {
                log.warning("cannot unmount a volume", ["volume": name, "container": id, "error": "\(error)"])
            }
        }
    }

    private func isMounted(_ name: String, besides id: String) -> Bool {
        entries.values.contains { entry in
            entry.record.id != id && (entry.record.isAlive || entry.record.state == .starting)
                && entry.record.specification.mounts.contains { $0.volumeName == name }
        }
    }

    /// Unmounts the volumes that an earlier daemon mounted for containers that have ended since.
    func closeUnusedVolumes() async {
        for volume in volumes.all where volume.isLocal && !volume.options.isEmpty {
            await volumes.locks.enter(volume.name)
            defer { volumes.locks.leave(volume.name) }
            guard !isMounted(volume.name, besides: "") else { continue }
            try? await volumes.unmount(volume.name, for: "", isLast: true)
        }
    }

    /// Looks at the sources of binds; at a start those of `--volume` are made where they are missing.
    private func checkSources(_ mounts: [ContainerMount], isStarting: Bool) async throws {
        let binds = mounts.filter { $0.type == "bind" }
        if binds.isEmpty { return }
        let sockets = APISockets(paths: configuration.apiSockets)
        try await runOnThread(named: "binds") {
            for mount in binds {
                guard let source = mount.source, access(source, F_OK) != 0 else { continue }
                // A directory in the place of a socket would keep the daemon from listening there.
                guard mount.createsSource == true, !sockets.contains(source) else {
                    throw EngineError(
                        .invalid,
                        "invalid mount config for type \"bind\": bind source path does not exist: \(source.prefix(500))"
                    )
                }
                if isStarting { try Files.createDirectories(source) }
            }
        }
    }

    // MARK: Removal

    /// The containers that have the volume, running or not.
    func users(ofVolume name: String) -> [String] {
        entries.values.filter { $0.record.specification.mounts.contains { $0.volumeName == name } }.map(\.record.id)
            .sorted()
    }

    /// Removes the anonymous volumes of a container, apart from those that pass to another one.
    func removeAnonymousVolumes(of record: ContainerRecord) async {
        for mount in record.specification.mounts where mount.volume?.isAnonymous == true {
            guard let name = mount.source else { continue }
            await volumes.locks.enter(name)
            defer { volumes.locks.leave(name) }
            guard users(ofVolume: name).allSatisfy({ $0 == record.id }), let volume = volumes.volume(name),
                volume.owner == nil
            else { continue }
            do {
                try await volumes.remove(name)
                tell("destroy", volume)
            } catch {
                log.warning("cannot remove an anonymous volume", ["volume": name, "error": "\(error)"])
            }
        }
    }

    /// Removes a volume that no container has.
    func removeVolume(_ name: String, force: Bool = false) async throws {
        await volumes.locks.enter(name)
        defer { volumes.locks.leave(name) }
        guard let volume = volumes.volume(name) else {
            if force { return }
            throw VolumeStore.missing(name)
        }
        let users = users(ofVolume: name)
        guard users.isEmpty else {
            throw EngineError(
                .conflict, "remove \(name): volume is in use - [\(users.prefix(20).joined(separator: ", "))]")
        }
        try await volumes.remove(name, isForced: force)
        tell("destroy", volume)
    }

    private func tell(_ action: String, _ volume: Volume, _ more: [String: String] = [:]) {
        events.post(
            EngineEvent("volume", action, id: volume.name, attributes: ["driver": volume.driver].merging(more) { $1 }))
    }
}
