import APIClient
import Backups
import Compose
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Stacks
import Store

/// Saves the data of a stack before a release changes an image or runs a one-time service: snapshots, and a backup if the stack asks
/// for one, or before a one-time service while backups are on. See `BackupOrder`.
///
/// A new leader takes the snapshots again, and waits for the same backup.
struct ReleaseSaver {
    private enum Limits {
        static let interval: Duration = .milliseconds(200)
        /// How long a snapshot waits for its node to connect to a new leader, or for the end of a move.
        static let readiness: Duration = .seconds(20)
    }

    let release: StackRelease
    let spec: ReleaseSpec
    let api: ClusterAPI
    let clock: any TimeSource
    let report: @Sendable (ReleaseProgress.Line) -> Void

    private var places: StackPlaces { StackPlaces(of: release.stack, BackupSelection(api.snapshot)) }
    /// Whether the release waits for a backup, and fails without it.
    private var isRequired: Bool {
        guard spec.automatic == nil else { return true }
        if let savesData = spec.stack.savesData { return savesData }
        let snapshot = api.snapshot
        guard snapshot.backupConfiguration?.settings.isEnabled == true,
            let previous = snapshot.releases(of: release.stack).last(where: { $0.number < release.number })
        else { return false }
        return snapshot.oneTimeServices(of: release.stack).runsAny(in: spec, after: previous)
    }

    /// - Throws: `Failure` if `isRequired`, and a backup or a snapshot fails.
    func run() async throws {
        let begin = release.data?.backupID.flatMap { api.snapshot.get(ClusterBackup.self, $0) }?.createdAt ?? api.now()
        let order = BackupOrder(api.snapshot)
        let groups = order.stages(of: places.snapshotGroups).joined()
        var snapshots = try await takeSnapshots(ofEach: groups.filter { order.depth(of: $0) == 0 })
        let backup = isRequired ? try await backUp() : nil
        snapshots.merge(try await takeSnapshots(ofEach: groups.filter { order.depth(of: $0) > 0 })) { $1 }
        let saved = places.places(savedIn: backup, snapshots: snapshots)
        if spec.automatic != nil, let cause = places.firstUnsaved(among: saved) { throw failure(cause) }
        try await api.change(release) { release, _ in
            release.data?.places = saved
            release.data?.savedAt = begin
        }
        let dumped = places.dumped(in: backup)
        for place in saved {
            guard case .unsaved(let reason) = place.source else {
                report(.init("\(place.title) saved"))
                continue
            }
            if dumped.contains(place.name) {
                report(.init("\(place.title) saved as a dump"))
            } else if isRequired {
                report(.init("\(place.title) is not saved: \(reason)", isWarning: true))
            }
        }
    }

    private func failure(_ cause: String) -> Failure {
        Failure(
            "nothing was changed, because the data could not be saved first: \(cause)",
            hint: spec.automatic == nil ? "Correct that and deploy again, or set x-martlet.save_data to false." : nil)
    }

    // MARK: The backup

    /// - Returns: nil if the stack has no place that needs one.
    private func backUp() async throws -> ClusterBackup? {
        guard let id = try await beginBackup() else { return nil }
        report(.init("backup \(id) saves the data of \(release.stack)", isProgress: true))
        while api.snapshot.get(ClusterBackup.self, id)?.phase == .running {
            try await clock.pause(for: Limits.interval)
        }
        guard let backup = api.snapshot.get(ClusterBackup.self, id) else { throw failure("the backup \(id) is gone") }
        // A failure that names no volume is about an image.
        if let cause = backup.failures.first(where: { backup.phase != .done || !$0.volumeIDs.isEmpty }) {
            throw failure(cause.message)
        }
        return backup
    }

    private func beginBackup() async throws -> String? {
        if let id = release.data?.backupID { return id }
        guard places.needsBackup else { return nil }
        let running = { api.snapshot.backups.first { $0.phase == .running } }
        if let other = running() { report(.init("the release waits for the backup \(other.id)", isProgress: true)) }
        try await clock.poll(every: Limits.interval, within: spec.timeout ?? ConvergenceWatch.defaultTimeout) {
            running() == nil
        }
        do {
            return try await api.change(release) { release, transaction in
                let id = try BackupLoop.begin(in: &transaction, volumeID: nil, stack: release.stack).id
                release.data?.backupID = id
                return id
            }
        } catch let refusal as Refusal { throw failure(refusal.description) }
    }

    // MARK: Snapshots

    /// - Returns: the results by the lineages of the volumes.
    private func takeSnapshots(ofEach groups: [[ClusterVolume]]) async throws -> [String: ReleaseData.Source] {
        var sources: [String: ReleaseData.Source] = [:]
        for group in groups {
            sources.merge(zip(group.compactMap(\.volume.lineage), try await takeSnapshots(of: group))) { $1 }
        }
        return sources
    }

    private func takeSnapshots(of group: [ClusterVolume]) async throws -> [ReleaseData.Source] {
        var snapshots: [VolumeSnapshot] = []
        var cause = ""
        try await clock.poll(every: .seconds(1), within: Limits.readiness) {
            do { snapshots = try await askNode(for: group) } catch {
                try Task.checkCancellation()
                cause = HTTPError(describing: error).message
                return error is Refusal
            }
            return true
        }
        if snapshots.count == group.count {
            return zip(snapshots, group).map { .snapshot(id: $0.id, lineage: $1.volume.lineage ?? "") }
        }
        let message = "no snapshot of \(VolumeWait.names(group)) was taken: \(cause)"
        if isRequired { throw failure(message) }
        report(.init(message, isWarning: true))
        return group.map { _ in .unsaved(reason: cause) }
    }

    /// - Throws: `Refusal` if another attempt would not help.
    private func askNode(for group: [ClusterVolume]) async throws -> [VolumeSnapshot] {
        // The volumes may have moved since the last attempt.
        guard let record = group.first?.volume.lineage.flatMap(api.snapshot.volume(withLineage:)) else {
            throw Refusal(.notFound, "no node has its data")
        }
        let request = ReleaseSnapshotRequest(volumes: group.map(\.volume.name), release: release.number)
        return try await api.ask(nodeOf: record, .post, ReleaseSnapshotRequest.path, json: request)
    }
}
