import DataPlanning
import Model
import Planning
import Platform
import Store

/// Reads backups whole, and records failures for `status` until a backup of the same subject that is no older has been read.
struct BackupVerifier: Sendable {
    private static let recordedFailures = 50

    let storage: any BackupStorage
    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource

    /// Reads the state, the images and the sources of stacks.
    func verifyState(of backup: ClusterBackup) async throws {
        let repository = try store.snapshot.backupRepository(.cluster)
        try await recording(backup) {
            let stored = try await storage.snapshots(in: repository).filter { $0.has(backup.tag) }
            guard let state = stored.last(where: { $0.has(BackupTag.state) }) else {
                throw Refusal(.notFound, "\(repository.url) no longer has the backup \(backup.id)")
            }
            let others = [BackupTag.images, BackupTag.sources].compactMap { tag in stored.last { $0.has(tag) } }
            for snapshot in [state] + others {
                try await storage.verify(snapshot.id, in: repository)
            }
            if let lost = backup.volumeBackups.first(where: { !store.snapshot.has(VolumeBackup.self, $0) }) {
                throw Refusal(.notFound, "the target has lost the snapshot \(lost.prefix(8)) of a volume")
            }
        }
    }

    func verify(_ backup: VolumeBackup) async throws {
        let repository = try store.snapshot.backupRepository(.volumes)
        try await recording(backup) {
            try await storage.verify(backup.id, in: repository)
        }
    }

    /// Reads some files of a part, and records damage that this finds. Success says nothing about its other files.
    func notingDamage<Part: BackupPart, Value>(to part: Part, _ read: () async throws -> Value) async throws -> Value {
        do { return try await read() } catch let error where error.isDamagedBackup {
            try await store.update(through: proposer, at: clock.wall) { [id = part.id] in
                try $0.noteReading(of: Part.self, id, damage: "\(error)")
            }
            throw error
        }
    }

    /// Damage is noted on the part. Any other failure may pass, and is only a warning.
    private func recording<Part: BackupPart>(_ part: Part, _ read: () async throws -> Void) async throws {
        var failure: (any Error)?
        do { try await read() } catch { failure = error }
        try Task.checkCancellation()
        let isDamaged = failure?.isDamagedBackup == true
        let message = failure.map { "\($0)" }
        let (subject, createdAt) = (part.subject, part.createdAt)
        try await store.update(through: proposer, at: clock.wall) { transaction in
            if message == nil || isDamaged { try transaction.noteReading(of: Part.self, part.id, damage: message) }
            guard var configuration = transaction.snapshot.backupConfiguration else { return }
            var checks = configuration.failedChecks.filter { $0.subject != subject || $0.createdAt > createdAt }
            if let message, !isDamaged, !checks.contains(where: { $0.subject == subject }) {
                checks.append(.init(of: subject, createdAt: createdAt, message: message))
            }
            guard checks != configuration.failedChecks else { return }
            configuration.failedChecks = checks.suffix(Self.recordedFailures)
            try transaction.put(configuration)
        }
        if let failure { throw failure }
    }
}
