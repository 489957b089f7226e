import HTTP
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct JobRoutesTests {
    private static let job = #","Mode":{"ReplicatedJob":{"MaxConcurrent":1,"TotalCompletions":1}}"#

    @Test func runsAreStartedListedAndStopped() async throws {
        try await TestAPI.run { api in
            let labels = #","Labels":{"martlet.job.parameters":"DATE"}"#
            let id = try await api.create("import", more: Self.job + labels)
            _ = try await api.create("web")
            let refused = try await api.call(.post, "/cluster/jobs/import/runs", #"{"Parameters":{}}"#)
            #expect(refused.status == 400 && refused.text.contains("add DATE=VALUE"), "\(refused.text)")
            let begun = try await api.call(
                .post, "/cluster/jobs/import/runs", #"{"Parameters":{"DATE":"2026-12-23"}}"#)
            #expect(begun.status == 201 && begun.member("ID") == "\(id).1", "\(begun.text)")
            let jobs = try await api.get("/cluster/jobs").decode([JobSummary].self)
            #expect(jobs.map(\.name) == ["import"] && jobs[0].parameters == "DATE" && jobs[0].nextRun == nil)
            #expect(jobs[0].runs.map(\.parameters) == [["DATE": "2026-12-23"]] && jobs[0].runs[0].attempts == 0)
            #expect(try await api.call(.delete, "/cluster/jobs/import/runs/7").status == 404)
            #expect(try await api.call(.delete, "/cluster/jobs/import/runs/x").status == 400)
            #expect(try await api.call(.delete, "/cluster/jobs/import/runs/1").status == 204)
            let again = try await api.call(.delete, "/cluster/jobs/import/runs/1")
            #expect(again.status == 400 && again.text.contains("run 1 is over"))
            #expect(try await api.get("/cluster/jobs/web").status == 404)
            let web = try await api.call(.post, "/cluster/jobs/web/runs", "{}")
            #expect(web.status == 400 && web.text.contains("web is not a job"))
        }
    }

    @Test func aRequestWithTheSameKeyStartsNoSecondRun() async throws {
        try await TestAPI.run { api in
            _ = try await api.create("import", more: Self.job)
            let (path, body) = ("/cluster/jobs/import/runs", #"{"Parameters":{"A":"1"},"Key":"monday"}"#)
            let (first, second) = (try await api.call(.post, path, body), try await api.call(.post, path, body))
            #expect(first.status == 201 && second.status == 200 && first.member("ID") == second.member("ID"))
            let other = try await api.call(.post, path, #"{"Parameters":{"A":"2"},"Key":"monday"}"#)
            #expect(other.status == 400 && other.text.contains("other parameters"), "\(other.text)")
            for key in ["", "a b", String(repeating: "k", count: 129)] {
                #expect(try await api.call(.post, path, #"{"Key":"\#(key)"}"#).status == 400)
            }
            #expect(try await api.get("/cluster/jobs/import").decode(JobSummary.self).runs.map(\.key) == ["monday"])
        }
    }

    @Test func aScheduledJobShowsWhenItRunsNext() async throws {
        try await TestAPI.run { api in
            let labels = #","Labels":{"martlet.schedule":"0 9 * * *","martlet.schedule.timezone":"Europe/Berlin"}"#
            _ = try await api.create("backup", more: Self.job + labels)
            let job = try await api.get("/cluster/jobs/backup").decode(JobSummary.self)
            // It is 08:00 UTC, 09:00 in Berlin.
            #expect(job.nextRun?.description == "2027-01-16T08:00:00Z" && job.schedule == "0 9 * * *")
        }
    }

    /// `docker service create` waits for a job's tasks unless an update is complete.
    @Test func dockersClientsDoNotWaitForAJobThatRunsLater() async throws {
        try await TestAPI.run { api in
            for label in [#""martlet.schedule":"@daily""#, #""martlet.job.parameters":"DATE""#] {
                let id = try await api.create("later\(label.utf8.count)", more: Self.job + #","Labels":{\#(label)}"#)
                #expect(try await api.get("/services/\(id)").decode(Service.self).updateStatus?.state == "completed")
            }
            let id = try await api.create("now", more: Self.job)
            #expect(try await api.get("/services/\(id)").decode(Service.self).updateStatus == nil)
        }
    }
}
