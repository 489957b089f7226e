import DockerAPI
import HTTP
package import Model
import Planning
import Platform
package import Store

/// A part of a backup that is read by itself: the snapshot of a volume, or the state with the images.
package protocol BackupPart: ClusterObject {
    /// Names its data in messages. Parts with the same subject share most of their blobs.
    var subject: String { get }
    var reading: BackupDamage.Reading? { get set }
}

extension ClusterBackup: BackupPart {
    package static let subject = "the state and the images"

    package var subject: String { Self.subject }
}

extension VolumeBackup: BackupPart {
    package var subject: String { "\(volume.name) of \(hostname)" }
}

extension Error {
    /// Whether restic has found the target damaged, rather than out of reach.
    package var isDamagedBackup: Bool { (self as? HTTPError)?.reason == ErrorReason.damagedBackup.rawValue }
}

extension Snapshot {
    /// Nil if nothing speaks against restoring the part.
    package func damage(to part: some BackupPart) -> BackupDamage.Extent? {
        if part.reading?.isDamaged == true { return .damaged }
        let subjects = [part.subject, BackupDamage.wholeTarget]
        let found = backupConfiguration?.damages?.filter { subjects.contains($0.subject) }.map(\.foundAt).max()
        return found.flatMap { $0 > part.reading?.time ?? part.createdAt ? .suspect : nil }
    }

    /// The parts of a backup that are damaged or suspect.
    package func damagedParts(of backup: ClusterBackup) -> [(subject: String, extent: BackupDamage.Extent)] {
        guard backup.phase == .done, backupConfiguration?.damages != nil else { return [] }
        let rows = backup.volumeBackups.compactMap { self.get(VolumeBackup.self, $0) }.filter {
            $0.backupID == backup.id
        }
        return ([backup] + rows as [any BackupPart]).compactMap { part in damage(to: part).map { (part.subject, $0) } }
    }
}

extension Transaction {
    private static let damageLimit = 100

    /// Records that a part was read whole, or was found damaged. New damage has the leader repair the target.
    ///
    /// - Parameter damage: restic's message; nil if the part was read.
    package mutating func noteReading<Part: BackupPart>(of type: Part.Type, _ id: String, damage: String?) throws {
        guard var part = get(type, id) else { return }
        let isKnown = part.reading?.isDamaged == true
        guard damage == nil || !isKnown else { return }
        part.reading = .init(at: now, isDamaged: damage != nil)
        try put(part)
        if let damage { try note(BackupDamage(to: part.subject, foundAt: now, message: damage)) }
    }

    /// Puts the earlier backups of the damage's subject in doubt.
    package mutating func note(_ damage: BackupDamage, needsRepair: Bool = true) throws {
        guard var configuration = snapshot.backupConfiguration else { return }
        let others = (configuration.damages ?? []).filter { $0.subject != damage.subject }.suffix(Self.damageLimit)
        configuration.damages = others + [damage]
        if needsRepair { configuration.repair = .needsIndex }
        try put(configuration)
    }

    package mutating func noteRepair(_ repair: BackupDamage.Repair?) throws {
        guard var configuration = snapshot.backupConfiguration else { return }
        configuration.repair = repair
        try put(configuration)
    }
}
