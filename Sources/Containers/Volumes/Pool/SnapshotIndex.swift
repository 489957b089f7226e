import Engine
import Model
import Platform

/// The snapshots of one volume on this node, and the rules for keeping them. A subvolume that it does not list is incomplete. Pure.
struct SnapshotIndex: Codable, Sendable, Equatable {
    /// The newest state that a standby copy has.
    struct Current: Codable, Sendable, Equatable {
        var snapshotID: String
        /// When it was asked for, by this node's clock. The snapshot is no older.
        var askedAt: Timestamp
    }

    static let manualLimit = 256
    /// The time that a standby copy gets for an update.
    private static let updateTime: Duration = .seconds(15)

    var version = 1
    /// Its name, options and labels.
    var volume: NodeVolume
    /// Oldest first.
    var snapshots: [VolumeSnapshot] = []
    /// Nil once this node has taken a snapshot of its own, and before the first copy is complete.
    var current: Current?
    /// The operation that has made `data` from that state. No container has used it unless the volume was installed.
    var preparedBy: String?
    /// The snapshots that each other node may build on, by node ID.
    var bases: [String: [String]] = [:]
    /// A digest of the program that each service has last started with the volume, by the service's name.
    var programs: [String: String] = [:]

    var settings: VolumeSettings { VolumeSettings(stored: volume.options) }

    func snapshot(called reference: String) throws(EngineError) -> VolumeSnapshot {
        if let found = snapshots.last(where: { $0.isCalled(reference) }) { return found }
        throw EngineError(.notFound, "the volume \(volume.name) has no snapshot \(reference.prefix(100))")
    }

    func checkNew(named name: String?) throws(EngineError) {
        if let name, snapshots.contains(where: { $0.isCalled(name) }) {
            throw EngineError(.conflict, "the volume \(volume.name) has a snapshot \(name) already")
        }
        guard snapshots.count(where: { $0.kind == .manual }) >= Self.manualLimit else { return }
        throw EngineError(.conflict, "the volume \(volume.name) has \(Self.manualLimit) snapshots. Remove some first")
    }

    /// A time in the future is from a clock that was set back since.
    func isScheduledSnapshotDue(at now: Timestamp) -> Bool {
        guard let interval = settings.snapshotInterval else { return false }
        guard let last = snapshots.last(where: { $0.kind == .scheduled }) else { return true }
        return now < last.createdAt || now - last.createdAt >= interval
    }

    /// Removes the automatic snapshots beyond the number to keep, and those for copies that no node builds on.
    mutating func prune() {
        let needed = Set(bases.values.joined()).union([current?.snapshotID].compactMap(\.self))
        let limit = settings.keptSnapshots
        var counts: [VolumeSnapshot.Kind: Int] = [:]
        // Those of releases are counted apart, so that the snapshots of `snapshot-on-update` do not push them out.
        let ofReleases = snapshots.filter { $0.kind == .update && $0.name != nil }
        snapshots = snapshots.reversed().filter { snapshot in
            if ofReleases.contains(snapshot) {
                return ofReleases.suffix(min(limit, StackRelease.limit)).contains(snapshot)
            }
            counts[snapshot.kind, default: 0] += 1
            return switch snapshot.kind {
            case .manual: true
            case .copy: needed.contains(snapshot.id)
            case .scheduled, .update, .restore: counts[snapshot.kind] ?? 0 <= limit
            }
        }.reversed()
    }

    /// The snapshots for standby copies that would be gone by now if the copies were following.
    func overdueCopySnapshots(at now: Timestamp) -> [String] {
        let limit = settings.interval * 2 + Self.updateTime
        return snapshots.filter { $0.kind == .copy && now - $0.createdAt > limit }.map(\.id)
    }

    /// Forgets the snapshots that no longer exist.
    mutating func keepSnapshots(where exists: (String) -> Bool) {
        snapshots.removeAll { !exists($0.id) }
        if let id = current?.snapshotID, !exists(id) { current = nil }
    }

    /// The oldest of the users' snapshots that another node lacks.
    func firstMissing(in theirs: Set<String>) -> VolumeSnapshot? {
        snapshots.first { $0.kind != .copy && !theirs.contains($0.id) }
    }

    /// Takes over the primary's list with the snapshot that it has just sent.
    ///
    /// - Parameter askedAt: nil if the snapshot is an older one, and not the volume's present state.
    mutating func add(received id: String, of listed: [VolumeSnapshot], askedAt: Timestamp?) {
        let own = Set(snapshots.map(\.id))
        if let askedAt {
            current = Current(snapshotID: id, askedAt: askedAt)
            snapshots = listed.filter { $0.id == id || $0.kind != .copy && own.contains($0.id) }
        } else {
            snapshots += listed.filter { $0.id == id }
        }
        bases = [:]
    }
}
