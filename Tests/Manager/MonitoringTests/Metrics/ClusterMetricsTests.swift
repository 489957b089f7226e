import Model
import Platform
import Store
import TestSupport
import Testing

@testable import ManagerTestSupport
@testable import Monitoring
@testable import Planning

@Suite(.timeLimit(.minutes(15))) struct ClusterMetricsTests {
    /// The services `a` and `b` of two teams, and the token `t` of the team `a`.
    private func cluster() async throws -> TestCluster {
        let cluster = try await TestCluster()
        try await cluster.addNode("n1")
        try await cluster.addNode("n2", address: "192.0.2.2", state: .down)
        try await cluster.addNetwork("app", subnet: "10.0.1.0/24", vni: 4098)
        try await cluster.addNetwork("watch", subnet: "10.0.2.0/24", vni: 4099)
        for team in ["a", "b"] {
            try await cluster.addService(team, replicas: 2)
            try await cluster.change(Service.self, team) {
                $0.spec.labels = ["team": team, "martlet.metrics.port": "9100"]
            }
        }
        try await cluster.addTask(
            "a1", service: "a", node: "n1", addresses: ["app": "10.0.1.2/24", "watch": "10.0.2.2/24"])
        try await cluster.addTask("a2", service: "a", node: "n2", addresses: ["watch": "10.0.2.3/24"])
        try await cluster.addTask("b1", service: "b", node: "n1", addresses: ["app": "10.0.1.4/24"])
        try await cluster.addTask("b2", service: "b", node: "n1", addresses: ["ingressnet": "10.255.0.5/16"])
        try await cluster.addTask("b3", service: "b", node: "n1", state: .failed, addresses: ["watch": "10.0.2.6/24"])
        let policy = AccessPolicy(rules: [.init(kind: .any, access: .read, labels: ["team=a"])])
        try await cluster.write {
            try $0.put(AccessToken(id: "t", createdAt: start, name: "t", hash: "", policy: policy))
        }
        return cluster
    }

    private func series(_ cluster: TestCluster, as token: String? = nil) async throws -> [String] {
        let text = await ClusterMetrics(view: try AccessView(cluster.snapshot, tokenID: token), now: start).text()
        return text.lines.map(String.init).filter { !$0.hasPrefix("#") && !$0.isEmpty }
    }

    @Test func aTeamGetsOnlyTheSeriesOfItsObjects() async throws {
        let cluster = try await cluster()
        let all = try await series(cluster)
        #expect(all.contains(#"martlet_node_up{node="n2",node_id="n2"} 0"#) && all.contains("martlet_backup_enabled 0"))
        #expect(
            try await series(cluster, as: "t").filter { !$0.hasPrefix("martlet_alerts") } == [
                #"martlet_service_running_tasks{service="a"} 1"#, #"martlet_service_desired_tasks{service="a"} 2"#,
                #"martlet_service_update_paused{service="a"} 0"#,
            ])
    }

    @Test func aSkippedRunDoesNotHideTheFailureOfAJob() async throws {
        let cluster = try await cluster()
        try await cluster.change(Service.self, "a") { job in
            job.spec.mode?.replicated = nil
            job.spec.mode?.replicatedJob = .init(maxConcurrent: 1, totalCompletions: 1)
            job.jobRuns = [JobRun.State.skipped, .failed, .complete].map { state in
                var run = JobRun(number: 1, cause: .schedule, state: state, startedAt: Timestamp(seconds: 100))
                run.endedAt = Timestamp(seconds: state == .complete ? 101 : 107)
                return run
            }
        }
        #expect(
            try await series(cluster, as: "t").filter { !$0.hasPrefix("martlet_alerts") } == [
                #"martlet_job_running_runs{service="a"} 0"#, #"martlet_job_last_run_failed{service="a"} 1"#,
                #"martlet_job_last_run_duration_seconds{service="a"} 7"#,
                #"martlet_job_last_success_timestamp_seconds{service="a"} 101"#,
            ])
    }

    @Test func targetsAreRunningTasksWithTheirAddressOnTheGivenNetwork() async throws {
        let snapshot = try await cluster().snapshot
        let addresses = { ScrapeTarget.tasks(in: AccessView(whole: snapshot), on: $0).flatMap(\.targets) }
        #expect(addresses([]) == ["10.0.1.2:9100", "10.0.1.4:9100"])
        #expect(addresses(["watch"]) == ["10.0.2.2:9100"])
        #expect(addresses(["watch", "app"]) == ["10.0.2.2:9100", "10.0.1.4:9100"])
        let own = ScrapeTarget.tasks(in: try AccessView(snapshot, tokenID: "t"), on: [])
        #expect(own.map(\.labels) == [["service": "a", "slot": "1", "__meta_martlet_task_id": "a1"]])
    }

    @Test(arguments: [
        ["port": "0"], ["port": "65536"], ["port": "http"], ["path": "/metrics"], ["port": "1", "path": "metrics"],
        ["port": "1", "path": "/a?b"], ["port": "1", "path": "/a b"],
    ])
    func wrongLabelsAreRefused(labels: [String: String]) {
        var spec = ServiceSpec(name: "a", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")))
        spec.labels = Dictionary(uniqueKeysWithValues: labels.map { ("martlet.metrics.\($0)", $1) })
        if labels["port"] == nil {
            #expect(throws: Refusal.self) { try MetricsPage(spec) }
        } else {
            #expect(
                Label.mistake(in: spec.labels)?.contains(labels["path"] == nil ? "must be a port" : "must be a path")
                    == true)
        }
    }
}
