import Model
import Platform

/// The labels that give a job a schedule.
package enum ScheduleLabel {
    package static let schedule = "martlet.schedule"
    package static let timeZone = "martlet.schedule.timezone"
    /// The label for a run that is due while the previous one goes on: `skip` it, or `replace` the previous one.
    package static let overlap = "martlet.schedule.overlap"
    /// How late a run may begin. Without it, one begins however late it is.
    package static let deadline = "martlet.schedule.deadline"

    /// Managers may look a few seconds late, for example after a change of the leader.
    static let shortestDeadline: Duration = .seconds(10)
}

extension ServiceSpec {
    package var isScheduled: Bool { labels?[ScheduleLabel.schedule] != nil }

    /// How its user makes the service a job: with an option, or in the Compose file.
    var jobModeAdvice: String { "Set \(stack == nil ? "--mode" : "deploy.mode") to replicated-job or global-job" }

    /// Nil for a service without a schedule.
    ///
    /// - Throws: what is wrong with the labels.
    package func schedule() throws(JobSchedule.Failure) -> JobSchedule? {
        guard let text = labels?[ScheduleLabel.schedule] else { return nil }
        guard isJob else {
            throw JobSchedule.Failure(
                description:
                    "the label \(ScheduleLabel.schedule) needs a job. \(jobModeAdvice)")
        }
        guard ["skip", "replace"].contains(overlap) else {
            throw JobSchedule.Failure(
                description: "the label \(ScheduleLabel.overlap) must be skip or replace, not '\(overlap.prefix(60))'")
        }
        if let text = labels?[ScheduleLabel.deadline], startDeadline == nil {
            throw JobSchedule.Failure(
                description:
                    "the label \(ScheduleLabel.deadline) must be a duration of at least 10s, such as 15m, not '\(text.prefix(60))'"
            )
        }
        let zone: TimeZoneRules
        do { zone = try .named(labels?[ScheduleLabel.timeZone] ?? "UTC") } catch {
            throw JobSchedule.Failure(description: "the label \(ScheduleLabel.timeZone): \(error)")
        }
        do { return try JobSchedule(text, in: zone) } catch {
            throw JobSchedule.Failure(description: "the label \(ScheduleLabel.schedule): \(error)")
        }
    }

    fileprivate var overlap: String { labels?[ScheduleLabel.overlap] ?? "skip" }

    /// How late a run by the schedule may begin; nil for any time.
    var startDeadline: Duration? {
        labels?[ScheduleLabel.deadline].flatMap(Quantity.nanoseconds).map { .nanoseconds($0) }
            .flatMap { $0 >= ScheduleLabel.shortestDeadline ? $0 : nil }
    }

    /// Whether a run that is due stops the one before.
    var replacesRuns: Bool { overlap == "replace" }

    /// Schedule and time zone as one text, to see whether they have changed.
    var scheduleText: String? {
        labels?[ScheduleLabel.schedule].map { "\($0) \(labels?[ScheduleLabel.timeZone] ?? "UTC")" }
    }
}
