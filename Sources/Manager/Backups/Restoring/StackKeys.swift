import ControlAPI
package import Discovery
import Model
package import Store

/// The keys of stacks in restores and copies. A backup has them in the managers' state.
package enum StackKeys {
    /// The changes that give `target` the keys that `source` has in `saved`.
    ///
    /// The current labels exclude keys too, so that one can be added for a backup that exists already.
    package static func transfer(from source: String, in saved: Snapshot, to target: String, in current: Snapshot)
        -> KeyTransfer
    {
        let services = saved.services(of: source) + current.services(of: source)
        return KeyTransfer(
            from: .stack(source), in: saved, to: .stack(target), in: current,
            excluded: services.flatMap(\.spec.excludedKeys))
    }

    /// Deletes the keys that services exclude from backups. For the state of a recovered cluster, which has all keys.
    package static func removeExcluded(from snapshot: Snapshot, through proposer: any Proposer) async throws {
        for service in snapshot.all(Service.self, where: { $0.spec.labels?[Label.excludeKeys.name] != nil }) {
            guard let owner = service.spec.keyOwner else { continue }
            for prefix in service.spec.excludedKeys {
                try await KeyTransfer.removeKeys(below: owner.prefix + prefix, through: proposer)
            }
        }
    }
}
