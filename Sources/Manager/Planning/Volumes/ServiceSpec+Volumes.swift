import Model
import Platform

extension ServiceSpec {
    /// Whether its tasks start elsewhere, with empty volumes, when their node cannot run them.
    package var leavesDataBehind: Bool { labels?[Label.lostNode.name] == "replace" }

    /// Whether anonymous volumes keep its tasks on their nodes. A service that can run twice is taken to keep no state in them,
    /// unless it is a database.
    package var isBoundByAnonymousVolumes: Bool {
        guard let replicas, replicas > 0, !isJob, !isOneTimeCommand else { return false }
        return replicas == 1 && (!asksForOverlap || exclusiveVolume != nil) || isDurableDatabase
    }

    /// Whether it is a database other than Redis and Valkey, which mostly serve as caches.
    package var isDurableDatabase: Bool { DatabaseSuccession.isDatabase(self) && !ServiceProgram(self).isKeyValueStore }

    /// Whether its settings ask for updates in which old and new tasks run at the same time.
    package var asksForOverlap: Bool { updateConfig?.order == "start-first" || asksForBlueGreen }

    package var allowsSharedVolumes: Bool { labels?[Label.shareVolumes.name] == "true" }

    /// The first writable named volume that belongs to a single slot. Updates then stop the old task first, whatever their settings say.
    package var exclusiveVolume: String? {
        guard !allowsSharedVolumes else { return nil }
        return taskTemplate.containerSpec?.mounts?.first { mount in
            (mount.volumeName != nil || mount.type == .cluster) && mount.readOnly != true && !mount.uses(".Task.ID")
                && !mount.uses(".Task.Name")
                && (replicas == 1 || replicas != nil && mount.uses(".Task.Slot"))
        }?.source
    }

    /// Whether `clusterctl stack deploy` wrote it. Its labels then name the volumes that it shares.
    package var hasStackNotes: Bool { labels?.keys.contains { $0.hasPrefix(bytes: Label.stackNotes.prefix) } ?? false }

    /// The volumes of its stack that must be on the node of its own.
    package var volumeGroup: [String] { labels?[Label.volumeGroup.name]?.split(byte: ",").map(String.init) ?? [] }

    /// The constraints of the other services that use those volumes.
    var volumeGroupConstraints: [String] { labels?[Label.volumeConstraints.name]?.lines.map(String.init) ?? [] }
}
