import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

extension ClusterAPI {
    private static let snapshotTimeout: Duration = .seconds(120)

    /// Has the node of a volume list or take snapshots.
    func ask(
        nodeOf record: ClusterVolume, _ method: HTTPMethod, _ target: String, json: (any Encodable & Sendable)? = nil
    ) async throws -> [VolumeSnapshot] {
        guard snapshot.isUp(record.nodeID), let client = nodeClient?(record.nodeID, record.hostname) else {
            throw Refusal(.invalid, "\(record.hostname), which has the volume \(record.volume.name), is down")
        }
        // The connection of a host that has lost power stays open.
        let late = Refusal(.invalid, "\(record.hostname) does not respond")
        return try await withTimeLimit(Self.snapshotTimeout, on: clock, orThrow: late) {
            try await client.callNode(method, target, json: json).decode([VolumeSnapshot].self)
        }
    }
}

extension Snapshot {
    /// The record of the node that has the data of a volume of the driver `martlet`.
    func volume(withLineage lineage: String) -> ClusterVolume? {
        all(ClusterVolume.self) {
            $0.volume.lineage == lineage && $0.state == .present && $0.isReleased != true && $0.volume.setAside == nil
        }.max { $0.slots.count < $1.slots.count }
    }
}
