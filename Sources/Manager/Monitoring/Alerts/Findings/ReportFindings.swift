import Backups
import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Store

/// Finds the problems that tasks report, tasks without a report, and archives that have stalled or lack a restore test.
struct ReportFindings {
    private enum Limits {
        /// How long a running task may be without a report.
        static let silence: Duration = .seconds(60)
        /// How long an archive may be unknown or empty, as during a failover or its first full backup.
        static let unprovenArchive: Duration = .seconds(300)
        /// A week, and a day for retries.
        static let drillAge: Duration = .seconds(8 * 86_400)
    }

    private var serviceIDs: [String] = []
    private var stamp: UInt64?

    mutating func all(in snapshot: Snapshot, _ reports: TaskReports, at now: Timestamp) -> [Finding] {
        if stamp != snapshot.stamp(of: Service.self) {
            stamp = snapshot.stamp(of: Service.self)
            let reporting = snapshot.all(Service.self) {
                $0.spec.labels?[Label.report.name] != nil && !$0.spec.isStopped && !$0.isHeldBySleep
                    && $0.spec.replicas != 0
            }
            serviceIDs = reporting.map(\.id)
        }
        let archives = ArchiveOverview(snapshot, reports, at: now)
        return serviceIDs.compactMap { snapshot.get(Service.self, $0) }.flatMap { service -> [Finding] in
            let found =
                Self.problems(of: service, snapshot, reports, at: now)
                + (archives.status(of: service).map { Self.findings(about: $0, of: service, snapshot, at: now) } ?? [])
            return found.compactMap(AlertLimits(snapshot).with(service.spec.labels).applied)
        }
    }

    private static func problems(
        of service: Service, _ snapshot: Snapshot, _ reports: TaskReports, at now: Timestamp
    ) -> [Finding] {
        var findings: [Finding] = []
        var isComplete = true
        // A node that is down has its own alert.
        let tasks: [ClusterTask] = snapshot.taskSet(ofService: service.id).filter {
            $0.desiredState <= .running && $0.nodeID.map(snapshot.isUp) == true
        }
        for task in tasks.sorted(by: { $0.id < $1.id }) {
            let place = task.placeName(in: snapshot)
            switch reports.of(task, at: now) {
            case .success(let report)?:
                findings += (report.problems ?? []).map { problem in
                    let alert = Alert(
                        .serviceProblem, problem.critical == true ? .critical : .warning, about: service.alertObject,
                        key: "problem \(problem.id)", reason: "\(place) reports: \(problem.text)")
                    return Finding(alert, of: service, snapshot)
                }
            case .failure(let failure)?:
                isComplete = false
                // A task that does not finish its start has the alert about that.
                guard task.status.state == .running else { continue }
                let alert = Alert(
                    .serviceProblem, about: service.alertObject, key: "no report",
                    reason: "\(place) has no report: \(failure)", advice: readLogs(of: service))
                findings.append(Finding(alert, of: service, snapshot, after: Limits.silence))
            case nil: continue
            }
        }
        // Of several findings with one ID, the first is listed.
        findings =
            findings.filter { $0.alert.severity == .critical } + findings.filter { $0.alert.severity != .critical }
        return isComplete ? findings : findings + openAlerts(of: .serviceProblem, about: service, snapshot)
    }

    private static func findings(
        about archive: ArchiveStatus, of service: Service, _ snapshot: Snapshot, at now: Timestamp
    ) -> [Finding] {
        var findings: [Finding] = []
        if let problem = archive.problem {
            let alert = Alert(
                .backupFailed, about: service.alertObject,
                reason: "the data of \(archive.service) is not backed up: \(problem)", advice: readLogs(of: service))
            let delay: Duration = archive.state == .stalled ? .zero : Limits.unprovenArchive
            findings.append(Finding(alert, of: service, snapshot, after: delay))
        }
        let reason: String
        if archive.drillResult == .failed {
            reason =
                "the drill (restore test) of \(archive.service) has failed"
                + (archive.drillError.map { ": \($0)" } ?? "")
        } else if archive.state == .unknown {
            return findings + openAlerts(of: .drillFailed, about: service, snapshot)
        } else if now - (archive.lastDrill ?? service.createdAt) > Limits.drillAge {
            reason = "no drill (restore test) has restored the archive of \(archive.service) for more than 8 days"
        } else {
            return findings
        }
        let alert = Alert(.drillFailed, about: service.alertObject, reason: reason, advice: readLogs(of: service))
        return findings + [Finding(alert, of: service, snapshot)]
    }

    /// A missing report ends no alert. A new leader of the managers has none at first.
    private static func openAlerts(of kind: Alert.Kind, about service: Service, _ snapshot: Snapshot) -> [Finding] {
        snapshot.alertJournal.openAlerts(of: [kind]).filter { $0.object.id == service.id }.map {
            Finding($0, of: service, snapshot, after: nil)
        }
    }

    private static func readLogs(of service: Service) -> (action: String, command: String) {
        ("Read its last output", "clusterctl service logs \(service.name ?? service.id) --tail 50")
    }
}
