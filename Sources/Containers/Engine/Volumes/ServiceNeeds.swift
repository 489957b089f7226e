package import Model

/// A node's knowledge of the volumes that services need. A stopped or sleeping stack has no container that would protect them.
package enum ServiceNeeds: Sendable {
    /// The leader's last answer. It is empty outside of a cluster.
    case known(VolumeNeeds)
    /// The node has not heard from a leader since the daemon started, as when it is locked or cut off.
    case unknown

    /// Whether a command that does not name the volume must leave it.
    func protects(_ volume: Volume) -> Bool {
        if volume.setAside != nil { return true }
        switch self {
        case .known(let needs): return needs.named.contains(volume.name)
        case .unknown: return volume.owner != nil || !volume.isAnonymous
        }
    }

    /// Refuses to remove a volume in which a service keeps its data, as Docker does for a stopped container.
    func checkRemoval(of name: String) throws(EngineError) {
        guard case .known(let needs) = self, let slot = needs.bound[name] else { return }
        throw EngineError(
            .conflict,
            "remove \(name): volume is in use - \(slot) keeps its data there. Remove the service first, or delete the data with "
                + "'clusterctl volume rm --node NODE \(name)'")
    }
}
