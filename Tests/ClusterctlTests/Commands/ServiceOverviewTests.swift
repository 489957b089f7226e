import Model
import Platform
import Testing

@testable import clusterctl

struct ServiceOverviewTests {
    private func service(
        _ name: String, running: UInt64 = 0, desired: UInt64 = 1, completed: UInt64 = 0,
        restart: RestartPolicy.Condition = .any
    ) -> Service {
        let spec = ServiceSpec(
            name: name, taskTemplate: TaskSpec(containerSpec: nil, restartPolicy: RestartPolicy(condition: restart)))
        var service = Service(id: name, createdAt: .zero, spec: spec)
        service.serviceStatus = ServiceStatus(runningTasks: running, desiredTasks: desired, completedTasks: completed)
        return service
    }

    /// - Parameter runs: the latest first.
    private func job(_ name: String, _ runs: JobRun.State...) -> Service {
        var job = service(name)
        job.spec.mode = .replicatedJob(total: 1, atOnce: 1)
        job.jobRuns = runs.map { JobRun(number: 1, cause: .schedule, state: $0, startedAt: .zero) }
        return job
    }

    @Test func finishedAndScheduledJobsAreNotNamed() {
        let all = [
            service("db"), service("web", running: 1), job("nightly"), job("once", .complete, .failed),
            service("migrate", completed: 1, restart: .none),
        ]
        #expect(ServiceOverview(all).rows == [["services", "2, not fully running: db"], ["jobs", "3, none failed"]])
    }

    @Test func stoppedServicesAreNamed() {
        var all = [service("db", desired: 0), service("web", running: 1)]
        all[0].spec.isStopped = true
        #expect(ServiceOverview(all).rows == [["services", "2, stopped: db"]])
    }

    @Test func servicesThatStartAfterASleepAreNamedAsWaking() {
        var all = [service("api"), service("db"), service("queue", running: 1), service("web")]
        for (index, phase) in [ServiceSleep.Phase.awake, .starting, .starting, .waiting].enumerated() {
            all[index].sleep = ServiceSleep(phase, since: .zero)
        }
        #expect(ServiceOverview(all).rows == [["services", "4, not fully running: api; waking: db, web"]])
    }

    @Test func failedAndStalledWorkIsNamed() {
        let all = [job("backup", .skipped, .failed), job("import", .running), service("migrate", restart: .none)]
        #expect(
            ServiceOverview(all).rows == [
                ["services", "1, not fully running: migrate"],
                ["jobs", "2, last run failed: backup; waiting for tasks to start: import"],
            ])
    }

    @Test func waitingCanariesAndPausedUpdatesAreShown() {
        var all = ["api", "done", "web"].map { service($0, running: 1) }
        all[0].updateStatus = UpdateStatus(state: "paused", message: "update paused due to failure")
        all[1].updateStatus = UpdateStatus(state: "completed")
        all[2].updateStatus = UpdateStatus(state: "paused")
        all[2].updateStatus?.awaitsPromotion = true
        let rows = ServiceOverview(all).rows
        #expect(
            rows.dropLast() == [
                ["services", "3, all running"], ["updates", "api: update paused due to failure. Correct the settings"],
            ])
        #expect(rows.last?.last?.contains("clusterctl service promote web") == true)
    }
}
