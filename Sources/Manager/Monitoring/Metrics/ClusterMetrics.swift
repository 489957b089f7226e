import APIClient
import Backups
import ControlAPI
import DockerAPI
import Model
import Planning
import Platform
import Store

/// The state of the objects that a caller may read, as gauges for Prometheus. No label names the manager that answers. Pure.
struct ClusterMetrics {
    /// The objects of one kind with their labels, of which each gauge has a series.
    private struct Rows<Object> {
        let rows: [(labels: Metrics.Labels, object: Object)]

        init(_ objects: [Object], labels: (Object) -> [String: String?]) {
            rows = objects.map { (labels($0).compactMapValues(\.self), $0) }
        }

        func gauge(_ name: String, _ help: String, _ value: (Object) -> Double?) -> MetricFamily {
            let values = rows.compactMap { row in value(row.object).map { (row.labels, $0) } }
            return MetricFamily(name: "martlet_" + name, help: help, values: values)
        }

        func flag(_ name: String, _ help: String, _ isSet: (Object) -> Bool) -> MetricFamily {
            gauge(name, help) { isSet($0) ? 1 : 0 }
        }

        func time(_ name: String, _ help: String, _ time: (Object) -> Timestamp?) -> MetricFamily {
            gauge(name + "_timestamp_seconds", help) { time($0).map { Double($0.seconds) } }
        }
    }

    let view: AccessView
    let now: Timestamp
    /// The status of each manager, by the ID of its node.
    var managers: [String: ManagerStatus] = [:]
    /// Those that the caller may see, like `alerts`.
    var routes: [RouteSummary] = []
    var alerts: [Alert] = []

    private var snapshot: Snapshot { view.snapshot }

    /// Prometheus' text format.
    func text() async -> String {
        let services = view.all(Service.self).filter { $0.spec.drillID == nil }
        let seesBackups = view.policy?.allows(.read, .volume, labels: nil) ?? true
        let families = [
            nodeFamilies, families(ofServices: services.filter { !$0.spec.runsToCompletion }),
            families(ofJobs: services.filter(\.spec.isJob)), seesBackups ? backupFamilies + drillFamilies : [],
            routeFamilies, alertFamilies,
        ].flatMap(\.self)
        let metrics = Metrics()
        metrics.add { families }
        return await metrics.gather()
    }

    private var nodeFamilies: [MetricFamily] {
        // A host that has joined again is listed twice under its name.
        let names = { (node: Node) -> [String: String?] in ["node": node.description.hostname, "node_id": node.id] }
        let all = view.all(Node.self)
        let nodes = Rows(all, labels: names)
        let described = Rows(all) { node in
            let more = ["role": node.currentRole.rawValue, "version": node.description.engine.engineVersion]
            return names(node).merging(more) { $1 }
        }
        let members = Rows(all.filter { managers[$0.id] != nil }, labels: names)
        return [
            described.gauge("node_info", "Always 1, with the role and the version of a node.") { _ in 1 },
            nodes.flag("node_up", "0 if a node is down.") { snapshot.isUp($0.id) },
            nodes.flag("node_drained", "1 if a node is drained, or its host shuts down.") { $0.isDrained },
            nodes.flag("node_problem", "1 if a node reports a problem of its host.") { $0.problem != nil },
            nodes.gauge("node_cpus", "CPUs of a node.") {
                $0.description.resources.nanoCPUs.map { Double($0) / 1e9 }
            },
            nodes.gauge("node_memory_bytes", "Memory of a node.") {
                $0.description.resources.memoryBytes.map { Double($0) }
            },
            members.flag("manager_reachable", "1 if the leader reaches a manager.") {
                managers[$0.id]?.reachability == .reachable
            },
            members.flag("manager_leader", "1 for the manager that leads.") { managers[$0.id]?.leader == true },
        ]
    }

    private func families(ofServices services: [Service]) -> [MetricFamily] {
        let statuses = services.map {
            (service: $0, status: ServiceRoutes.status(of: $0, snapshot, nodesWithTakenPorts: []))
        }
        let rows = Rows(statuses) { Self.labels(of: $0.service) }
        return [
            rows.gauge("service_running_tasks", "Tasks of a service that run.") { Double($0.status.runningTasks) },
            rows.gauge("service_desired_tasks", "Tasks of a service that should run.") {
                Double($0.status.desiredTasks)
            },
            rows.flag("service_update_paused", "1 if an update has paused after failures.") { $0.service.isPaused },
        ]
    }

    private func families(ofJobs jobs: [Service]) -> [MetricFamily] {
        let rows = Rows(jobs, labels: Self.labels)
        let last = { (job: Service) in job.jobRuns?.first { $0.state == .complete || $0.state == .failed } }
        return [
            rows.gauge("job_running_runs", "Runs of a job that are in progress.") {
                Double($0.jobRuns?.count { !$0.isOver } ?? 0)
            },
            rows.flag("job_last_run_failed", "1 if the last run that was not stopped has failed.") {
                last($0)?.state == .failed
            },
            rows.gauge("job_last_run_duration_seconds", "Duration of the last run that was not stopped.") { job in
                last(job).flatMap { run in run.endedAt.map { ($0 - run.startedAt) / .seconds(1) } }
            },
            rows.time("job_last_success", "End of the last complete run; 0 if the history has none.") {
                $0.jobRuns?.first { $0.state == .complete }?.endedAt ?? Timestamp(seconds: 0)
            },
            rows.time("job_next_run", "When the next run of a scheduled job is due.") {
                (try? $0.spec.schedule())?.next(after: max(now, $0.jobStatus?.dueUntil ?? .zero))
            },
        ]
    }

    private var backupFamilies: [MetricFamily] {
        let rows = Rows([BackupOverview(snapshot: snapshot, now: now).listing]) { _ in [:] }
        return [
            rows.flag("backup_enabled", "1 if backups are on.") { $0.settings?.isEnabled == true },
            rows.gauge("backup_warnings", "Warnings of 'clusterctl backup ls'.") { Double($0.warnings.count) },
            rows.time("backup_last_success", "Start of the last backup that has all data; 0 if there is none.") {
                $0.backups.last { $0.only == nil && $0.isComplete }?.createdAt ?? Timestamp(seconds: 0)
            },
        ]
    }

    private var drillFamilies: [MetricFamily] {
        let drilled = Set(snapshot.all(Drill.self).map(\.stack))
        let drills = snapshot.stackNames.filter(drilled.contains).compactMap(snapshot.lastDrill)
        let rows = Rows(drills) { ["stack": $0.stack] }
        let pairs = drills.flatMap { drill in [Drill.Result.ok, .partial, .failed].map { (drill: drill, result: $0) } }
        let results = Rows(pairs) { ["stack": $0.drill.stack, "result": $0.result.rawValue] }
        return [
            results.flag("drill_result", "1 for the result of a stack's last drill.") { $0.drill.result == $0.result },
            rows.time("drill_last", "When the last drill of a stack had its result.") { $0.time },
            rows.gauge("drill_restore_seconds", "Time that the last drill needed for the files.") { $0.restoreSeconds },
        ]
    }

    private var routeFamilies: [MetricFamily] {
        let rows = Rows(routes) { ["route": $0.id, "service": $0.service] }
        let certificates = Rows(routes.filter { $0.certificate != nil }) {
            ["route": $0.id, "service": $0.service, "issuer": $0.certificate?.issuer]
        }
        return [
            rows.gauge("route_tasks", "Tasks that get the requests of a route.") { Double($0.tasks.count) },
            rows.flag("route_problem", "1 if 'clusterctl route ls' warns about a route.") { $0.problem != nil },
            certificates.time("certificate_expiry", "Expiry time of the certificate of a route.") {
                $0.certificate?.expiresAt
            },
            certificates.flag("certificate_problem", "1 if a certificate cannot be ordered or renewed.") {
                $0.certificate?.problem != nil
            },
        ]
    }

    private var alertFamilies: [MetricFamily] {
        let rows = Rows(alerts) {
            [
                "id": $0.id, "kind": $0.kind, "severity": $0.severity.rawValue, "object_type": $0.object.type,
                "object": $0.object.name, "stack": $0.object.stack,
            ]
        }
        let severities = Rows(Alert.Severity.allCases) { ["severity": $0.rawValue] }
        return [
            rows.flag("alert_active", "1 for a listed alert, 0 while it is silenced.") { $0.silencedUntil == nil },
            severities.gauge("alerts", "Listed alerts that are not silenced.") { severity in
                Double(alerts.count { $0.severity == severity && $0.silencedUntil == nil })
            },
        ]
    }

    private static func labels(of service: Service) -> [String: String?] {
        ["service": service.name, "stack": service.spec.stack]
    }
}
