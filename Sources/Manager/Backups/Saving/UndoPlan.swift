import ControlAPI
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
        let byNodes = Dictionary(grouping: chosen) { "\($0.nodeID) \($0.lastRestore?.previousNodeID ?? "")" }
        operations = try byNodes.sorted { $0.key < $1.key }.map { try rules.undo($0.value, on: $0.value[0].nodeID) }
    }

    /// The operations as the API shows them. The last one has the warnings.
    func summaries(_ overview: VolumeOverview) -> [OperationSummary] {
        var summaries = operations.map(overview.summary)
        if !others.isEmpty, let last = summaries.indices.last {
            summaries[last].warnings = others.prefix(Self.warningLimit).map {
                "\($0.title) was restored by the same command, and keeps the restored data"
            }
        }
        return summaries
    }
}
