import Model
import Platform

/// The limit of `Label.scheduleDeadline`.
package enum ScheduleLabel {
    /// Managers may look a few seconds late, for example after a change of the leader.
    static let shortestDeadline: Duration = .seconds(10)
}

extension ServiceSpec {
    package var isScheduled: Bool { labels?[Label.schedule.name] != nil }

    /// How its user makes the service a job: with an option, or in the Compose file.
    var jobModeAdvice: String { "Set \(stack == nil ? "--mode" : "deploy.mode") to replicated-job or global-job" }

    /// Nil for a service without a schedule.
    ///
    /// - Throws: what is wrong with the labels.
    package func schedule() throws(JobSchedule.Failure) -> JobSchedule? {
        guard let text = labels?[Label.schedule.name] else { return nil }
        guard isJob else {
            throw JobSchedule.Failure(
                description:
                    "the label \(Label.schedule) needs a job. \(jobModeAdvice)")
        }
        guard ["skip", "replace"].contains(overlap) else {
            throw JobSchedule.Failure(
                description: "the label \(Label.scheduleOverlap) must be skip or replace, not '\(overlap.prefix(60))'")
        }
        if let text = labels?[Label.scheduleDeadline.name], startDeadline == nil {
            throw JobSchedule.Failure(
                description:
                    "the label \(Label.scheduleDeadline) must be a duration of at least 10s, such as 15m, not '\(text.prefix(60))'"
            )
        }
        let zone: TimeZoneRules
        do { zone = try .named(labels?[Label.scheduleTimeZone.name] ?? "UTC") } catch {
            throw JobSchedule.Failure(description: "the label \(Label.scheduleTimeZone): \(error)")
        }
        do { return try JobSchedule(text, in: zone) } catch {
            throw JobSchedule.Failure(description: "the label \(Label.schedule): \(error)")
        }
    }

    fileprivate var overlap: String { labels?[Label.scheduleOverlap.name] ?? "skip" }

    /// How late a run by the schedule may begin; nil for any time.
    var startDeadline: Duration? {
        labels?[Label.scheduleDeadline.name].flatMap(Quantity.nanoseconds).map { .nanoseconds($0) }
            .flatMap { $0 >= ScheduleLabel.shortestDeadline ? $0 : nil }
    }

    /// Whether a run that is due stops the one before.
    var replacesRuns: Bool { overlap == "replace" }

    /// Schedule and time zone as one text, to see whether they have changed.
    var scheduleText: String? {
        labels?[Label.schedule.name].map { "\($0) \(labels?[Label.scheduleTimeZone.name] ?? "UTC")" }
    }
}
