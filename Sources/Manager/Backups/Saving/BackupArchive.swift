package import Model
import Planning
import Platform
package import Store

/// Reads the repository `cluster` of a running cluster, to bring single stacks back.
package struct BackupArchive: Sendable {
    let verifier: BackupVerifier
    let repository: BackupRepository

    private var storage: any BackupStorage { verifier.storage }

    /// The state of the managers in a backup.
    package func state(of backup: ClusterBackup) async throws -> Snapshot {
        guard let stored = try await snapshots(of: backup).last(where: { $0.has(BackupTag.state) }) else {
            throw Refusal(.notFound, "the target no longer has the backup \(backup.id)")
        }
        return try await verifier.notingDamage(to: backup) { try await storage.state(in: stored.id, of: repository) }
    }

    /// Gives the leader these sources, and the images with these digests.
    package func fetch(sources: [String], images: Set<String>, of backup: ClusterBackup) async throws {
        guard !sources.isEmpty || !images.isEmpty else { return }
        let stored = try await snapshots(of: backup)
        try await verifier.notingDamage(to: backup) {
            try await storage.fetch(sources: sources, images: images, from: stored, of: repository)
        }
    }

    private func snapshots(of backup: ClusterBackup) async throws -> [StoredSnapshot] {
        try await storage.snapshots(in: repository).filter { $0.has(backup.tag) }
    }
}
