import DockerAPI
import Model
import Planning
import Platform
import Store

extension Transaction {
    private static let pinLimit = 100
    private static let pinBytes = 64

    /// Keeps a backup under a name until the pin is removed.
    ///
    /// - Parameter name: nil removes the pin.
    /// - Throws: `Refusal` for a name that is invalid or in use.
    @discardableResult
    mutating func pin(_ backup: ClusterBackup, as name: String?) throws -> ClusterBackup {
        if let name {
            try checkPin(name, for: backup)
        } else if backup.pin == nil {
            throw Refusal(.invalid, "the backup \(backup.id) is not pinned")
        }
        var pinned = get(ClusterBackup.self, backup.id) ?? backup
        pinned.pin = name
        try put(pinned)
        return pinned
    }

    private func checkPin(_ name: String, for backup: ClusterBackup) throws(Refusal) {
        guard ObjectName.isValid(name), name.utf8.count <= Self.pinBytes else {
            throw Refusal(
                .invalid,
                "the name of a backup has 2 to \(Self.pinBytes) letters, digits, '_', '.' and '-', and begins with a letter or digit"
            )
        }
        guard name.utf8.count != backup.id.utf8.count || !name.utf8.allSatisfy(\.isLowercaseHexDigit) else {
            throw Refusal(.invalid, "\(name) looks like the ID of a backup. Choose another name")
        }
        let others = snapshot.backups.filter {
            $0.pin != nil && $0.id != backup.id && ($0.phase == .done || $0.phase == .running)
        }
        if let other = others.first(where: { $0.pin == name }) {
            throw Refusal(
                .invalid,
                "the backup \(other.id) is pinned as \(name). Choose another name, or run 'clusterctl backup unpin \(name)'"
            )
        }
        guard others.count < Self.pinLimit else {
            throw Refusal(.invalid, "\(Self.pinLimit) backups are pinned. Remove a pin with 'clusterctl backup unpin'")
        }
    }
}
