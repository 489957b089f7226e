import HTTP
package import Model
import Planning
import Platform
package import Stacks
import Store

/// Questions about releases that the features below them have too.
extension Snapshot {
    /// The releases of a stack, the oldest first.
    package func releases(of stack: String) -> [StackRelease] {
        indexed(StackRelease.self, by: ReleaseIndex.stack, stack).sorted { $0.number < $1.number }
    }

    package func spec(of release: StackRelease) throws -> ReleaseSpec {
        guard let content = get(ReleaseContent.self, release.id) else {
            throw Refusal(.notFound, "release \(release.number) of \(release.stack) is not kept any more")
        }
        return try HTTPJSON.decode(ReleaseSpec.self, from: content.spec.bytes)
    }

    /// The basis of a stack's next release; nil if it has no releases.
    package func basis(of stack: String) throws -> StackBasis? { try StackBasis(releases(of: stack), specOf: spec) }

    /// Refuses to remove snapshots of a volume that a rollback has yet to restore.
    func refuseWhileRollingBack(_ record: ClusterVolume) throws(Refusal) {
        for release in indexed(StackRelease.self, by: ReleaseIndex.underWay, ReleaseIndex.underWay) {
            guard let rollback = release.dataRollback, let lineage = record.volume.lineage else { continue }
            let isWaiting = rollback.snapshots.contains {
                if case .snapshot(_, lineage) = $0.source { true } else { false }
            }
            let isRunning = rollback.operationIDs.contains {
                get(VolumeOperation.self, $0)?.concerns(lineage: lineage) == true
            }
            guard isWaiting || isRunning else { continue }
            throw Refusal(
                .invalid,
                "release \(release.number) of \(release.stack) is restoring \(record.volume.name). Wait until it has finished"
            )
        }
    }
}
