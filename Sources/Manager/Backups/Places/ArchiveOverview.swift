package import Dispatcher
package import Model
import Planning
package import Platform
package import Store

/// Judges the archives that services keep of their own data, from the reports of their tasks. Pure.
package struct ArchiveOverview {
    private let snapshot: Snapshot
    private let reports: TaskReports
    private let now: Timestamp

    package init(_ snapshot: Snapshot, _ reports: TaskReports, at now: Timestamp) {
        self.snapshot = snapshot
        self.reports = reports
        self.now = now
    }

    /// Nil for a service that archives nothing. If it has a leader, only that counts. Otherwise the worst task stands for all.
    package func status(of service: Service) -> ArchiveStatus? {
        guard !service.spec.archivedPaths.isEmpty else { return nil }
        let (name, hasLeader) = (service.name ?? service.id, service.spec.hasLeaderCheck)
        let tasks: [ClusterTask] =
            hasLeader
            ? [snapshot.leader(ofService: service.id)].compactMap(\.self)
            : snapshot.taskSet(ofService: service.id).filter { $0.desiredState <= .running }.sorted { $0.id < $1.id }
        let all = tasks.map { status(of: $0, in: name) }
        let absence = hasLeader ? "\(name) has no leader that could report" : "\(name) is not running"
        var worst =
            all.first { $0.state != .ok } ?? all.min { $0.until ?? .zero < $1.until ?? .zero }
            ?? ArchiveStatus(service: name, .unknown, problem: absence)
        if let drilled = all.first(where: { $0.drillResult == .failed })
            ?? all.min(by: { $0.lastDrill ?? .zero < $1.lastDrill ?? .zero })
        {
            worst.lastDrill = drilled.lastDrill
            worst.drillResult = drilled.drillResult
            worst.drillError = drilled.drillError
        }
        worst.warning = warning(about: service)
        return worst
    }

    private func status(of task: ClusterTask, in service: String) -> ArchiveStatus {
        let place = task.placeName(in: snapshot)
        let report: TaskReport
        switch reports.of(task, at: now) {
        case .success(let current)?: report = current
        case .failure(let failure)?:
            return ArchiveStatus(service: service, .unknown, problem: "\(place) has no report: \(failure)")
        case nil: return ArchiveStatus(service: service, .unknown, problem: "\(place) does not report")
        }
        var status = ArchiveStatus(service: service, .unknown, problem: "\(place) reports no archive")
        status.lastDrill = report.drill?.time
        status.drillResult = report.drill.map { $0.passed ? .ok : .failed }
        status.drillError = report.drill?.error
        guard let archive = report.archive else { return status }
        status.target = archive.target
        status.since = archive.since
        status.until = archive.until
        guard let until = archive.until else {
            status.state = .empty
            status.problem = "the archive has no restore point yet"
            return status
        }
        let isStalled = now - until > archive.maxAge
        status.state = isStalled ? .stalled : .ok
        status.problem = isStalled ? "the archive has stalled at \(Timestamp(seconds: until.seconds))" : nil
        return status
    }

    /// A new cluster gets the archive's address and passphrase from the backup of this one.
    private func warning(about service: Service) -> String? {
        let secrets: [Timestamp] = (service.spec.taskTemplate.containerSpec?.secrets ?? []).compactMap {
            snapshot.get(Secret.self, $0.secretID ?? "")?.createdAt
        }
        let needed = max(service.createdAt, secrets.max() ?? .zero)
        guard !snapshot.backups.contains(where: { $0.phase == .done && $0.isWhole && $0.createdAt >= needed }) else {
            return nil
        }
        return
            "no backup of the cluster has the settings and secrets of \(service.name ?? service.id), so a new cluster "
            + "could not restore its archive. Run 'clusterctl backup \(snapshot.backupConfiguration == nil ? "configure" : "run")'"
    }
}
