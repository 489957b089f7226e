import ControlAPI
import DataPlanning
import Model
import Planning
import Platform
import Store

/// The operations that undo the last restore of a volume, a service, a stack or the cluster: one for each pair of nodes. Pure.
struct UndoPlan {
    private static let warningLimit = 20

    let operations: [VolumeOperation]
    /// When that restore began.
    let restoredAt: Timestamp
    /// The volumes that the same command has restored, and that keep the restored data.
    private let others: [ClusterVolume]
    /// A warning for each volume that gets its data back, but whose service has moved to another one.
    private let unusedWarnings: [String]

    /// - Parameter named: the only volume; nil for all volumes of the scope.
    init(_ named: ClusterVolume?, _ scope: BackupScope, _ rules: OperationRules) throws {
        let view = rules.view
        let services = MountingServices(view.snapshot)
        let restored = view.all(ClusterVolume.self).filter { $0.lastRestore != nil && $0.isReleased != true }
        let candidates = restored.filter { record in
            record.id == named?.id ?? record.id
                && scope.includes(record.volume, slots: record.slots, uses: services.savedUses(of: record))
        }
        let last = candidates.compactMap(\.lastRestore).max { ($0.replacedAt, $0.time) < ($1.replacedAt, $1.time) }
        guard let time = last?.time else {
            let subject = (named?.title ?? scope.title).map { " of \($0.prefix(300))" } ?? ""
            throw Refusal(
                .notFound,
                "there is no restore\(subject) to undo. Only the last restore of a volume can be undone, until the volume moves"
            )
        }
        restoredAt = time
        let together = restored.filter { $0.lastRestore?.time == time }
        let wanted = together.filter { candidates.contains($0) }
        // An undo ends a pending load. The database must not start on the files that this has left.
        let loading = view.snapshot.volumesWithLoads.flatMap { $0.loads ?? [] }.map(\.slot).filter { slot in
            wanted.contains { $0.slotsAndOwner.contains(slot) }
        }
        // The volumes that have come from another node go back together.
        let moved = wanted.compactMap(\.lastRestore).filter { $0.previousNodeID != nil }.map(\.operationID)
        let chosen = together.filter {
            wanted.contains($0) || $0.slotsAndOwner.contains(where: loading.contains)
                || moved.contains($0.lastRestore?.operationID ?? "")
        }
        others = together.filter { !chosen.contains($0) }
        unusedWarnings = chosen.compactMap { Self.warning(ifUnused: $0, services) }
        let byNodes = Dictionary(grouping: chosen) { "\($0.nodeID) \($0.lastRestore?.previousNodeID ?? "")" }
        operations = try byNodes.sorted { $0.key < $1.key }.map { try rules.undo($0.value, on: $0.value[0].nodeID) }
    }

    private static func warning(ifUnused record: ClusterVolume, _ services: MountingServices) -> String? {
        guard let choice = record.replacements?.last(where: { !$0.resolvesFirstStart }),
            services.currentUses(of: record).allSatisfy({ $0.mounts.isEmpty && !$0.writes })
        else { return nil }
        // `volume replace` takes an anonymous volume by its name as the source, and by its slot as the destination.
        let anonymous = services.snapshot.volumes(ownedBy: choice.next).first {
            $0.volume.target == record.volume.target
        }
        let current = anonymous?.volume.shortName ?? choice.next
        let words = [current, record.volume.owner ?? choice.former].map { $0.contains(byte: " ") ? "\"\($0)\"" : $0 }
        let command = "clusterctl volume replace --empty \(words.joined(separator: " "))"
        return
            "no service uses \(record.title), because \(current) has replaced it. The undo does not change \(current). "
            + "To use the data that it restores, run '\(command)' afterwards, and deploy the release that mounts "
            + "\(record.volume.shortName). Later writes then stay in \(current)"
    }

    /// The operations as the API shows them. The last one has the warnings.
    func summaries(_ overview: VolumeOverview) -> [OperationSummary] {
        var summaries = operations.map(overview.summary)
        let warnings =
            unusedWarnings + others.map { "\($0.title) was restored by the same command, and keeps the restored data" }
        if !warnings.isEmpty, let last = summaries.indices.last {
            summaries[last].warnings = Array(warnings.prefix(Self.warningLimit))
        }
        return summaries
    }
}
