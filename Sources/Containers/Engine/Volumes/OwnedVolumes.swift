import Model
import Platform

/// Anonymous volumes that pass from one container to the next of the same owner (`ContainerSpecification.volumeOwner`).
extension VolumeStore {
    /// Gives the anonymous volumes among these mounts to an owner that has none for their targets.
    func pass(_ mounts: [ContainerMount], to owner: String, adding labels: [String: String]) async throws {
        for mount in mounts where mount.volume?.isAnonymous == true {
            guard let name = mount.volumeName, volume(ownedBy: owner, at: mount.target) == nil else { continue }
            await locks.enter(name)
            defer { locks.leave(name) }
            try await add(labels.merging(Volume.labels(ownedBy: owner, at: mount.target)) { $1 }, to: name)
        }
    }

    private func volume(ownedBy owner: String, at target: String) -> Volume? {
        all.first { $0.owner == owner && $0.labels[Label.volumeTarget.name]?.hasSameBytes(as: target) == true }
    }

    func targets(ownedBy owner: String) -> [String] {
        all.filter { $0.owner == owner }.compactMap { $0.labels[Label.volumeTarget.name] }
    }

    /// The name of the owner's volume for a target.
    func name(ownedBy owner: String, at target: String) -> String {
        volume(ownedBy: owner, at: target)?.name ?? NodeVolume(ownedBy: owner, at: target).name
    }
}

extension Volume {
    static func labels(ownedBy owner: String, at target: String) -> [String: String] {
        [Label.volumeOwner.name: owner, Label.volumeTarget.name: target]
    }
}
