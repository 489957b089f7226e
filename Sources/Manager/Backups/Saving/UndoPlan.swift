import ControlAPI
import Model
import Planning
import Platform
import Store

/// The operations that undo the last restore of a volume, a service, a stack or the cluster: one for each node. Pure.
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
        guard let time = candidates.compactMap(\.lastRestore?.time).max() else {
            let subject = (named?.title ?? scope.title).map { " of \($0.prefix(300))" } ?? ""
            throw Refusal(
                .notFound,
                "there is no restore\(subject) to undo. Only the last restore of a backup on the same node can be undone"
            )
        }
        restoredAt = time
        let chosen = candidates.filter { $0.lastRestore?.time == time }
        others = restored.filter { record in record.lastRestore?.time == time && !chosen.contains(record) }
        operations = try Dictionary(grouping: chosen, by: \.nodeID).sorted { $0.key < $1.key }.map {
            try rules.undo($0.value, on: $0.key)
        }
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
