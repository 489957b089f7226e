import Model
import Platform
import Store

/// Begins the runs of jobs that have a schedule. How far it has come stands in the job, so that the next leader begins none twice.
enum JobTimetable {
    /// The job with its present run; nil if it has not run yet and is not due.
    static func plan(_ service: Service, _ draft: inout Draft) -> Service? {
        guard var status = service.jobStatus, let text = service.spec.scheduleText,
            // What cannot be read was refused by the API.
            let schedule = try? service.spec.schedule()
        else { return service }
        var service = service
        if status.schedule != text {
            // A new schedule counts from now on. Creating a job does not run it.
            (status.schedule, status.dueUntil, status.skippedAt) = (text, draft.now, nil)
        }
        // From a leader whose clock ran ahead. A small difference must not begin a run twice.
        if let until = status.dueUntil, until - draft.now > .seconds(3_600) { status.dueUntil = draft.now }
        let last = min(status.dueUntil ?? draft.now, draft.now)
        if let due = schedule.next(after: last) {
            if due <= draft.now {
                // However many were due while nobody led, one begins.
                status.dueUntil = draft.now
                let (others, latest) = further(schedule, after: due, until: draft.now)
                if isGoingOn(service, draft), !service.spec.replacesRuns {
                    status.skippedAt = due
                    service.skip(
                        from: due, to: latest, times: others + 1,
                        because: "run \(status.iteration.index) was still running")
                } else if let deadline = service.spec.startDeadline, draft.now - latest > deadline {
                    status.skippedAt = due
                    service.skip(
                        from: due, to: latest, times: others + 1,
                        because: "no manager was up before the start deadline had passed")
                } else {
                    if others > 0 {
                        service.skip(
                            from: due, to: latest, times: others,
                            because: "no manager was up at that time. One run began late")
                    }
                    status = status.next
                    service.begin(JobRun(number: status.iteration.index, cause: .schedule, startedAt: draft.now))
                }
            }
            if let next = schedule.next(after: max(last, status.dueUntil ?? last)) { draft.wake(service.id, at: next) }
        }
        if status != service.jobStatus {
            service.jobStatus = status
            draft.put(service)
        }
        return status.iteration.index == 0 ? nil : service
    }

    /// How many more were due, and when the last one was.
    private static func further(
        _ schedule: JobSchedule, after due: Timestamp, until now: Timestamp
    ) -> (Int, latest: Timestamp) {
        var (count, latest) = (0, due)
        while count < mostCounted, let next = schedule.next(after: latest), next <= now {
            latest = next
            count += 1
        }
        // After a longer outage, the last one still says how late a run would begin.
        if count == mostCounted { latest = schedule.last(upTo: now) ?? latest }
        return (count, latest)
    }

    /// Of runs that were missed: a day of one each minute.
    private static let mostCounted = 1_440

    /// Tasks of global jobs stay with a node that is down. It may never come back, and holds up no later run on the others.
    private static func isGoingOn(_ service: Service, _ draft: Draft) -> Bool {
        draft.snapshot.tasks(ofService: service.id).contains { task in
            guard task.jobIteration == service.jobStatus?.iteration, task.desiredState <= .running,
                !task.status.state.isTerminal
            else { return false }
            let node = task.nodeID.flatMap { draft.snapshot.get(Node.self, $0) }
            return node?.status.state != .down || service.spec.waitsForLostNode
        }
    }
}
