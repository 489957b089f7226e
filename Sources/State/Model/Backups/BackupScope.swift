import Platform

/// The stack or the service whose backups are meant. Without either, it includes all backups.
public struct BackupScope: Sendable, Equatable {
    public let stack: String?
    public let service: String?

    public init(stack: String? = nil, service: String? = nil) {
        self.stack = stack
        self.service = service
    }

    /// `the stack shop`; nil if it includes all backups.
    public var title: String? { service.map { "the service \($0)" } ?? stack.map { "the stack \($0)" } }

    /// Whether the volume belonged to it when the backup was made.
    public func includes(_ backup: VolumeBackup) -> Bool {
        includes(backup.volume, slots: backup.slots, uses: backup.uses ?? [])
    }

    /// Whether a volume belongs to it. The slots and the label name services that were removed, and those in backups of earlier versions.
    public func includes(_ volume: NodeVolume, slots: [String], uses: [VolumeBackup.Use]) -> Bool {
        if let stack, volume.labels?[StackLabel.name] != stack, !uses.contains(where: { $0.stack == stack }) {
            return false
        }
        guard let name = service?.lowercased() else { return true }
        return uses.contains { $0.service.lowercased() == name }
            || (slots + [volume.owner].compactMap(\.self)).contains { slot in
                slot.lastIndex(byte: ".").map { slot[..<$0] == name } ?? false
            }
    }
}
