import Backups
import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Store

/// Collects all findings of the cluster. Those about nodes, services, stacks and volumes are reused while their tables are unchanged,
/// so that the survey of an idle cluster reads no node and no task.
struct ClusterSurvey {
    /// What the leader knows beyond the replicated state.
    struct Reports {
        var members: [GroupMember] = []
        var failover: (failover: Failover, now: Duration)?
        var proxies: ProxyStatus?
        var usage = UsageFigures()
        var probes = ProbeResults()
        var logs: [String: LogMatches] = [:]
        var brokenPaths = BrokenPaths()
        /// The paths that lose only large packets.
        var narrowPaths = BrokenPaths()
        var excluded: [ExcludedMachine] = []
        /// The monotonic time.
        var now = Duration.zero
    }

    /// The tables that the reused findings are made from.
    static let tables: [any ClusterObject.Type] = [
        Node.self, Service.self, ClusterTask.self, StackRelease.self, StackSettings.self, ClusterVolume.self,
        VolumeCopies.self, AlertSettings.self, AccessToken.self, NewerImages.self, Cluster.self,
        BackupConfiguration.self,
    ]

    private var stamps: [UInt64] = []
    private var time = SurveyTime(.zero)
    private var stored: [Finding] = []
    private var load = LoadFindings()
    private var reported = ReportFindings()
    private var routes = RouteFindings()
    private var reboots = RebootHolds()

    mutating func findings(in snapshot: Snapshot, _ reports: Reports, at now: Timestamp) -> [Finding] {
        refresh(from: snapshot, at: now)
        let limits = AlertLimits(snapshot)
        var findings = stored + load.all(in: snapshot, reports.usage)
        findings += reported.all(in: snapshot, reports.usage.reports, at: now)
        findings += LogMatches.findings(reports.logs, in: snapshot, at: now)
        findings += MemberFindings(snapshot: snapshot).all(reports)
        NodeFindings.addQuorum(of: reports.members, in: snapshot, to: &findings)
        var others =
            snapshot.drillFindings + VolumeFindings.reported(VolumeOverview(snapshot, reports.failover, at: now))
        others +=
            reports.proxies.map { RouteOverview(status: $0, view: AccessView(whole: snapshot), now: now).findings }
            ?? []
        others += BackupOverview(snapshot: snapshot, now: now).listing.warnings.map {
            Finding(Alert(.backupFailed, about: .cluster, key: $0, reason: $0), for: .volume)
        }
        others += snapshot.alertJournal.failures.map { name, failure in
            let alert = Alert(
                .receiverFailing, about: .cluster, key: AlertReceiver.failureKey(of: name),
                reason: "the alert receiver \(name) cannot be reached: \(failure)",
                advice: ("Correct it, and send a test", "clusterctl alert test \(name)"))
            return Finding(alert, for: .cluster, after: limits.delay(of: .receiverFailing))
        }
        findings += others.compactMap(limits.applied)
        if let proxies = reports.proxies {
            findings += routes.all(in: snapshot, proxies, reports.probes, besides: findings, at: reports.now)
        }
        return reboots.apply(to: findings, in: snapshot, at: now)
    }

    private mutating func refresh(from snapshot: Snapshot, at now: Timestamp) {
        let present = Self.tables.map { snapshot.stamp(of: $0) }
        if present == stamps, time.now <= now, time.validUntil.map({ now < $0 }) ?? true { return }
        (stamps, time) = (present, SurveyTime(now))
        stored =
            NodeFindings.all(in: snapshot, &time)
            + VolumeFindings.stored(in: snapshot, at: now).compactMap(AlertLimits(snapshot).applied)
        let nodes = snapshot.nodesWithTakenPorts
        for service in snapshot.all(Service.self) where service.spec.drillID == nil {
            stored += ServiceFindings(service: service, snapshot: snapshot, nodesWithTakenPorts: nodes).all(&time)
        }
        stored += VolumeFindings.withoutBackups(in: snapshot, at: now).compactMap(AlertLimits(snapshot).applied)
        StackFindings.add(in: snapshot, to: &stored, &time)
        reboots.update(stored, in: snapshot, &time)
    }
}
