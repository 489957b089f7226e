package import Model
package import Planning
package import Store

/// Repairs of the records of volumes after the managers were restored from a backup.
extension Draft {
    /// Makes the node of these volumes their primary, if a user has chosen it while the former primary does not serve them.
    package mutating func confirmPrimary(of records: [ClusterVolume]) {
        for record in records {
            guard var copies = record.volume.lineage.flatMap({ snapshot.get(VolumeCopies.self, $0) }),
                !snapshot.isServed(copies),
                snapshot.unexpectedRecords(of: copies).contains(where: { $0.id == record.id })
            else { continue }
            copies.primaryID = record.nodeID
            copies.engineID = record.engineID
            copies[standby: record.nodeID] = nil
            put(copies)
        }
    }
}

extension Transaction {
    /// For a restored state. Its operations and loads may have ended long ago, and repeating their steps would replace or set aside current data.
    package mutating func forgetVolumeOperations() throws {
        for operation in snapshot.operations { delete(VolumeOperation.self, operation.id) }
        for var record in snapshot.volumesWithLoads {
            record.loads = nil
            try put(record)
        }
    }
}
