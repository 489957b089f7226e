import Platform

/// Decides what a new container mounts: what its user asked for, what it has from other containers, and the volumes that its image
/// declares.
struct MountPlan {
    /// Targets of anonymous volumes that the image declares.
    var imageVolumes: [String]
    /// How those volumes are used.
    var imageVolumeUse: VolumeUse?
    /// Mounts of other containers (`--volumes-from`).
    var inherited: [ContainerMount]
    /// The targets at which previous containers of the same owner have left an anonymous volume.
    var ownedTargets: [String] = []
    /// Names an anonymous volume, given its target.
    var makeName: (_ target: String) -> String

    /// The mounts, each volume with a name and no two at one place.
    ///
    /// - Throws: `EngineError.invalid` where users ask for two mounts at one place.
    func mounts(asked: [ContainerMount]) throws(EngineError) -> [ContainerMount] {
        var result: [ContainerMount] = []
        for mount in asked where mount.origin != .anonymous {
            guard !result.contains(where: { $0.target.hasSameBytes(as: mount.target) }) else {
                throw EngineError(.invalid, "Duplicate mount point: \(mount.target.prefix(200))")
            }
            result.append(named(mount))
        }
        // Of several containers with a mount at one path, the last one wins, as in Docker.
        for (place, mount) in inherited.enumerated()
        where !(result + inherited[(place + 1)...]).contains(where: { $0.target.hasSameBytes(as: mount.target) }) {
            result.append(mount)
        }
        var anonymous = asked.filter { $0.origin == .anonymous }
        for target in imageVolumes.sorted() {
            // An image may say anything; a volume over the whole root would hide it.
            guard let target = try? MountText.target(target) else { continue }
            var mount = ContainerMount(type: "volume", target: target)
            (mount.origin, mount.volume) = (.image, imageVolumeUse)
            anonymous.append(mount)
        }
        for mount in anonymous where !result.contains(where: { replaces($0, anonymousAt: mount.target) }) {
            result.append(named(mount))
        }
        return result
    }

    /// The mounts of services have their target as it was written, such as `/data/`. Up to version 0.5.0, an image's volume at `/data`
    /// hid such a mount. If that volume exists, it has the data, and so it stays on top.
    private func replaces(_ mount: ContainerMount, anonymousAt target: String) -> Bool {
        let isOwned = ownedTargets.contains { $0.hasSameBytes(as: target) }
        return (isOwned ? mount.target : MountText.clean(mount.target)).hasSameBytes(as: target)
    }

    private func named(_ mount: ContainerMount) -> ContainerMount {
        guard mount.type == "volume" else { return mount }
        var result = mount
        result.volume = mount.volume ?? VolumeUse()
        if mount.source?.isEmpty != false {
            result.source = makeName(mount.target)
            result.volume?.isAnonymous = true
        }
        return result
    }

    /// Mounts inherited from another container: its volumes and binds, whose content is there already.
    static func inherited(_ mounts: [ContainerMount], isReadOnly: Bool) -> [ContainerMount] {
        mounts.filter { $0.type != "tmpfs" }.map { mount in
            var result = mount
            result.origin = .otherContainer
            result.isReadOnly = mount.isReadOnly || isReadOnly
            result.volume?.skipsImageContent = true
            result.volume?.seed = nil
            return result
        }
    }

    /// Says where data goes to an anonymous volume although its user mounted something above it.
    static func warnings(_ mounts: [ContainerMount]) -> [String] {
        mounts.filter { $0.origin == .image }.compactMap { hidden in
            guard let above = mounts.first(where: { $0.origin != .image && hidden.target.hasPrefix($0.target + "/") })
            else { return nil }
            return "The image declares a volume at \(hidden.target), below your mount at \(above.target). Data in "
                + "\(hidden.target) goes to a new anonymous volume, not to your mount. Mount at \(hidden.target) to keep it."
        }
    }
}
