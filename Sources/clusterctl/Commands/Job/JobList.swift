import APIClient
import HTTP
import Model
import Platform

/// Lists jobs with their last results.
enum JobList: Command {
    static let syntax = Syntax(
        path: ["job", "ls"], summary: "List jobs with their schedules and last results",
        options: [.flag("quiet", short: "q", "Print only IDs")],
        notes: [
            "All runs of a job use the image that its tag pointed to when the job was deployed. "
                + "If the tag has moved since, the list says so: deploy the job again to use the new image."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let jobs = try await session.engine.fetch([Fetched<JobSummary>].self, ["cluster", "jobs"])
        if arguments.flag("quiet") { return session.console.write(listing(jobs, now: session.now).ids) }
        let scheduled = jobs.filter { $0.value.schedule != nil || $0.value.parameters != nil }
        let moved = await MovedTags.among(Set(scheduled.compactMap(\.value.image)), session)
        try session.show(listing(jobs, movedTags: moved, now: session.now))
    }

    /// - Parameter moved: images whose tags mean something else than when the job was deployed.
    static func listing(_ jobs: [Fetched<JobSummary>], movedTags moved: Set<String> = [], now: Timestamp) -> Listing {
        Listing(
            [
                "ID": "ID", "NAME": "Name", "SCHEDULE": "Schedule", "NEXT RUN": "NextRun", "LAST RUN": "LastRun",
                "RESULT": "Result", "RUNNING": "Running", "IMAGE": "Image",
            ],
            rows: jobs.sorted { $0.value.name < $1.value.name }.map { job in
                let value = job.value
                let last = value.runs.first { $0.state != .skipped }
                let image = value.image ?? ""
                return .init(
                    cells: [
                        value.id.shortened, value.name, JobText.schedule(value),
                        value.nextRun.map { "in \(DurationText.human($0 - now).firstLowercased)" } ?? "",
                        last.map { DurationText.ago($0.startedAt, now: now) } ?? "",
                        last.map(JobText.result) ?? "", "\(value.runs.count { !$0.isOver })",
                        PinnedImage(image).withoutManifest + (moved.contains(image) ? " (the tag has moved)" : ""),
                    ], object: job.raw, id: value.id)
            })
    }
}
