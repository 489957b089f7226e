import Access
import HTTP
import Model
import Planning
import Platform
import Store

/// Jobs and their runs, which Docker has no word for.
struct JobRoutes: Sendable {
    let api: ClusterAPI

    private struct Begun: Encodable {
        let number: UInt64
        let id: String
        /// False if an earlier request with the same key has started it.
        let isNew: Bool

        enum CodingKeys: String, CodingKey {
            case number = "Number"
            case id = "ID"
            case isNew = "New"
        }
    }

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/jobs", .read(.service, .byLabels)) { api, request in
            let view = try api.view(for: request)
            return try .json(
                view.all(Service.self).filter(\.spec.isJob).map { Self(api: api).summary($0, view.snapshot) })
        }
        leader.get("/cluster/jobs/{id}", .read(.service, .byLabels)) { api, request in
            let view = try api.view(for: request)
            let service = try view.find(Service.self, try request.capture("id"))
            guard service.spec.isJob else { throw HTTPError(.notFound, "\(service.name ?? service.id) is not a job") }
            return try .json(Self(api: api).summary(service, view.snapshot))
        }
        leader.post("/cluster/jobs/{id}/runs", .write(.service, .byLabels, reach: .possible)) { api, request in
            let (id, given) = (try request.capture("id"), try await request.decode(JobRunRequest.self))
            let begun = try await api.update { transaction in
                let rules = api.rules(try AccessView(transaction.snapshot, for: request))
                let service = try rules.view.find(Service.self, id, for: .write)
                let (changed, number) = try rules.run(
                    service, with: given.parameters ?? [:], key: given.key, at: transaction.now)
                try transaction.put(changed)
                return Begun(number: number, id: JobRun.id(number, of: service.id), isNew: changed != service)
            }
            return try .json(begun, status: begun.isNew ? .created : .ok)
        }
        leader.delete("/cluster/jobs/{id}/runs/{number}", .write(.service, .byLabels, reach: .never)) { api, request in
            let id = try request.capture("id")
            guard let number = UInt64(try request.capture("number")) else {
                throw HTTPError(.badRequest, "the number of a run must be a whole number")
            }
            try await api.update { transaction in
                let rules = api.rules(try AccessView(transaction.snapshot, for: request))
                let service = try rules.view.find(Service.self, id, for: .write)
                try transaction.put(try rules.stop(number, of: service, at: transaction.now))
            }
            return HTTPResponse(.noContent)
        }
    }

    private func summary(_ service: Service, _ snapshot: Snapshot) -> JobSummary {
        let labels = service.spec.labels
        let due = (try? service.spec.schedule())?.next(after: max(api.now(), service.jobStatus?.dueUntil ?? .zero))
        return JobSummary(
            id: service.id, name: service.name ?? "", schedule: labels?[Label.schedule.name],
            timeZone: labels?[Label.scheduleTimeZone.name], nextRun: due, parameters: labels?[Label.jobParameters.name],
            image: service.spec.taskTemplate.containerSpec?.image,
            runs: (service.jobRuns ?? []).map { run in
                run.isOver ? run : run.noting(snapshot.tasks(ofService: service.id))
            })
    }
}
