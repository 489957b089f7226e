import Model
import Planning
package import Platform
import Store

/// Decides whether this cluster may use its target, which a cluster that was restored from the same backups may use too. Pure.
///
/// Both have the same ID, so the state of each backup is tagged with the time of its cluster's takeover. A restored cluster gives way
/// to an older one that still makes backups. Any cluster gives way to a later takeover that a user has confirmed.
struct TargetOwnership {
    private let snapshot: Snapshot
    private let own: BackupConfiguration.Takeover?
    /// The states that other clusters have saved, oldest first.
    private let foreign: [StoredSnapshot]

    /// - Parameter stored: the snapshots of the repository `cluster`.
    init(_ snapshot: Snapshot, stored: [StoredSnapshot]) {
        let own = snapshot.backupConfiguration?.takeover
        self.snapshot = snapshot
        self.own = own
        foreign = stored.filter { $0.has(BackupTag.state) && $0.takeoverTime != own?.since ?? .zero }
    }

    private var since: Timestamp { own?.since ?? .zero }

    /// The backups that other clusters have made since this one's takeover.
    private var rivals: [StoredSnapshot] {
        foreign.filter { $0.time > since && !snapshot.has(ClusterBackup.self, $0.backupID ?? "") }
    }

    /// The tags for the state of this cluster's backups.
    var tags: [String] {
        guard let own else { return [] }
        return [BackupTag.takeover + own.since.description] + (own.isConfirmed ? [BackupTag.confirmed] : [])
    }

    /// - Throws: `Refusal` if the target is another cluster's.
    func check() throws(Refusal) {
        let owner = rivals.last { $0.takeoverTime < since ? own?.isConfirmed != true : $0.has(BackupTag.confirmed) }
        guard let owner else { return }
        throw Refusal(
            .invalid,
            "another cluster uses the target, and made the backup \(owner.backupID ?? "") at \(Timestamp(seconds: owner.time.seconds)). "
                + "Choose another with 'clusterctl backup configure --target'. If this cluster replaces that one, run "
                + "'clusterctl backup configure --take-over'")
    }

    /// See `ClusterBackup.foreignBackupID`.
    var recentForeignBackupID: String? {
        let last = snapshot.backups.last { $0.phase == .done }?.createdAt ?? .zero
        return rivals.last { $0.time > last }?.backupID
    }

    /// False while the older backups may be those of a running cluster that has not made its next backup yet.
    func mayRemove(at now: Timestamp) -> Bool { foreign.isEmpty || own?.mayBeTrial(at: now) != true }

    /// The takeover that a user has asked for. It is later than all others, whatever the clocks of their clusters showed.
    func confirmed(at now: Timestamp) -> BackupConfiguration.Takeover {
        let latest = foreign.flatMap { [$0.time, $0.takeoverTime] }.max() ?? now
        return .init(since: max(now, latest + .milliseconds(1)), isConfirmed: true)
    }
}

extension BackupConfiguration.Takeover {
    /// A cluster that backs up at least once a week shows itself within this time.
    static let trialPeriod: Duration = .seconds(8 * 86_400)

    package func mayBeTrial(at now: Timestamp) -> Bool { !isConfirmed && now - since < Self.trialPeriod }
}

extension StoredSnapshot {
    /// Zero for a cluster without a takeover.
    fileprivate var takeoverTime: Timestamp {
        tags?.compactMap { $0.after(bytes: BackupTag.takeover) }.first.flatMap { Timestamp(String($0)) } ?? .zero
    }
}
