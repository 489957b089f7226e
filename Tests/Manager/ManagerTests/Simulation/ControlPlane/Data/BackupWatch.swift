import Model
import Store

@testable import Backups
@testable import ManagerTestSupport
@testable import Planning

/// Keeps the target of the backups, and compares each backup that is `ok` with what tasks had written when it began.
final class BackupWatch {
    struct Saved {
        let place: String
        let content: MachineDisk.Content
    }

    private unowned let simulation: ControlPlaneSimulation
    let target: MemoryStorage
    /// What each snapshot was made of, by its ID. It stays here when the snapshot is removed.
    private(set) var snapshots: [String: Saved] = [:]
    /// For each running backup and place: its content at the beginning, and after each restore since. The backup must have one of them.
    private var owed: [String: [String: [MachineDisk.Content]]] = [:]

    init(_ simulation: ControlPlaneSimulation) {
        self.simulation = simulation
        target = MemoryStorage(of: simulation.state)
    }

    /// Nil if the target does not have it.
    func snapshot(_ id: String) -> Saved? { target.ids(in: .volumes).contains(id) ? snapshots[id] : nil }

    /// - Parameter shortID: the beginning of the snapshot's ID.
    func saved(_ entry: MachineDisk.Entry, on nodeID: String, as shortID: String) {
        let id = target.ids(in: .volumes).first { $0.hasPrefix(shortID) } ?? shortID
        snapshots[id] = Saved(
            place: simulation.volumes.place(of: entry.volume.name, on: nodeID), content: entry.content)
    }

    func restored(_ content: MachineDisk.Content, in place: String) {
        for id in owed.keys { owed[id]?[place]?.append(content) }
    }

    func check(_ before: Snapshot, _ after: Snapshot) {
        for backup in after.backups where before.get(ClusterBackup.self, backup.id)?.phase != backup.phase {
            if backup.phase == .running {
                owed[backup.id] = simulation.volumes.acknowledged.mapValues { [$0] }
            } else if let places = owed.removeValue(forKey: backup.id) {
                check(backup, has: places)
            }
        }
        for drill in after.drills
        where drill.outcome?.result == .ok && before.get(Drill.self, drill.id)?.outcome == nil {
            simulation.reach(.drillPassed)
        }
    }

    /// An `ok` backup has every place of data that was not excluded, and no other.
    private func check(_ backup: ClusterBackup, has places: [String: [MachineDisk.Content]]) {
        guard BackupListing.Entry(backup, saved: []).isComplete else { return simulation.reach(.backupIncomplete) }
        simulation.reach(.backupComplete)
        let saved = Dictionary(grouping: backup.volumeBackups.compactMap(snapshot), by: \.place)
        for (place, contents) in places.sorted(by: { $0.key < $1.key }) {
            let copies = saved[place] ?? []
            if let serviceID = simulation.volumes.excluded[place] {
                // The label goes with its service.
                if !copies.isEmpty, simulation.state.snapshot.has(Service.self, serviceID) {
                    simulation.fail("the backup \(backup.id) has \(place), which is excluded")
                }
            } else if copies.isEmpty {
                simulation.fail("the backup \(backup.id) is ok without \(place)")
            } else if !copies.contains(where: { copy in contents.contains { copy.content.starts(with: $0) } }) {
                simulation.fail("the backup \(backup.id) is ok, and lacks acknowledged writes to \(place)")
            }
        }
    }
}
