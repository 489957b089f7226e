import Compose
import ControlAPI
import Discovery
import Model
import Planning
import Platform
import Stacks
import Store

/// The leader's loop that deletes the variables of a removed stack after its data, however that was deleted.
struct KeptVariables: Sendable {
    let api: ClusterAPI

    /// Runs until the term ends.
    func run() async {
        let loop = ControlLoop(to: "delete the variables of removed stacks", on: api.clock, rest: .fixed(.seconds(1)))
        await loop.run(watching: [StackSettings.self, ClusterVolume.self, CSIVolume.self], in: api.store) {
            try await round()
            return nil
        }
    }

    func round() async throws {
        let snapshot = api.snapshot
        for record in snapshot.all(StackSettings.self, where: snapshot.isSpent) {
            try await api.update { transaction in
                guard transaction.get(StackSettings.self, record.id).map(transaction.snapshot.isSpent) == true else {
                    return
                }
                transaction.delete(StackSettings.self, record.id)
            }
        }
    }
}

extension Transaction {
    /// Deletes the record of a removed stack. While the stack has data, its variables stay, because they may be the only copy of that
    /// data's passwords. So do the owner and the labels, which decide who may read them. Nothing stays that could deploy it again.
    /// A stack with keys always keeps its record, because another team would otherwise get the keys with the name.
    /// A staging stack stays one, because its next deployment would otherwise serve the copied data without any isolation.
    mutating func retire(stack: String) throws {
        guard let record = get(StackSettings.self, stack) else { return }
        let released = snapshot.releases(of: stack).last.flatMap { try? snapshot.spec(of: $0) }?.stack.services ?? []
        let specs = snapshot.services(of: stack).map(\.spec) + released.map(\.spec)
        let mounts = specs.flatMap { $0.taskTemplate.containerSpec?.mounts ?? [] }.filter { $0.readOnly != true }
        let volumes = Set(mounts.compactMap(\.volumeName) + (record.keptForVolumes ?? [])).sorted()
        let hasKeys = snapshot.keyCount(of: .stack(stack)) > 0
        guard
            hasKeys
                || (!record.variables.isEmpty || record.staging != nil) && snapshot.hasData(of: stack, orIn: volumes)
        else {
            return delete(StackSettings.self, stack)
        }
        var kept = StackSettings(of: stack, at: record.createdAt)
        kept.version = record.version
        kept.updatedAt = record.updatedAt
        kept.variables = record.variables
        kept.owner = record.owner
        kept.staging = record.staging
        kept.labels = record.labels
        kept.claimant = record.claimant
        kept.keptForVolumes = volumes
        if kept != record { try put(kept) }
    }
}

extension Snapshot {
    /// Whether a record has only the variables of a removed stack whose data is gone.
    fileprivate func isSpent(_ record: StackSettings) -> Bool {
        guard let volumes = record.keptForVolumes else { return false }
        return !hasData(of: record.id, orIn: volumes) && releases(of: record.id).isEmpty
            && services(of: record.id).isEmpty
    }

    /// Whether a stack has keys, or data in a volume or a directory of a node. That of a node that is down counts too.
    func hasData(of stack: String, orIn volumes: [String]) -> Bool {
        if keyCount(of: .stack(stack)) > 0 { return true }
        let slotPrefix = stack.lowercased() + "_"
        return contains(ClusterVolume.self) { record in
            record.volume.labels?[StackLabel.name] == stack || volumes.contains(record.volume.name)
                || record.volume.isFolder && record.slots.contains { $0.hasPrefix(bytes: slotPrefix) }
        } || contains(CSIVolume.self) { $0.labels[StackLabel.name] == stack || volumes.contains($0.volumeName) }
    }
}
