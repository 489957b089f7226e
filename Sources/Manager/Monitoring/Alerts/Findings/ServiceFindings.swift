import APIClient
import ControlAPI
import Model
import Planning
import Platform
import Releases
import Store

/// Finds what is wrong with one service: its tasks, its update, its last run, its ports, its automatic updates and its data.
struct ServiceFindings {
    /// The key of the alert about tasks. It stays the same alert when a stuck service begins to restart.
    private static let tasksKey = "tasks"
    /// How long an election may take. New connections wait as long.
    private static let electionTime: Duration = .seconds(30)

    let service: Service
    let snapshot: Snapshot
    /// The nodes on which other programs use published ports.
    let nodesWithTakenPorts: [Node]

    private var name: String { service.name ?? service.id }
    private var limits: AlertLimits { AlertLimits(snapshot).with(service.spec.labels) }

    func all(_ time: inout SurveyTime) -> [Finding] {
        // Whoever runs a one-time command sees its result.
        guard !service.spec.isStopped, !service.spec.isOneTimeCommand else { return [] }
        // Its failures were those of a definition that is taken back.
        if service.isRestored == true { return service.lastResult?.cause == .request ? [run].compactMap(\.self) : [] }
        let health = ServiceHealth(of: service, in: snapshot, limits, &time)
        var (tasks, memory, update) = (tasks(health, &time), memory(health, &time), update(&time))
        if health.trouble?.task.ranOutOfMemory == true { Self.cover(&tasks, by: &memory) }
        if service.isPaused || service.updateStatus?.state == UpdateState.rollbackStarted {
            Self.cover(&tasks, by: &update)
        }
        if service.isPaused { Self.cover(&memory, by: &update) }
        // It has the commands that help, so an update that it has paused does not cover it.
        if let start = firstStart(health, &time) { tasks = start }
        return [
            tasks, leader(health), memory, update, run ?? skippedRuns, ports, openDatabase, image, separateDatabases,
        ].compactMap(
            \.self)
    }

    private static func cover(_ effect: inout Finding?, by cause: inout Finding?) {
        guard var covered = effect else { return }
        cause?.cover(&covered)
        effect = covered
    }

    private func finding(
        _ kind: Alert.Kind, _ severity: Alert.Severity, key: String? = nil, _ reason: String,
        advice: (action: String, command: String)? = nil, after delay: Duration? = .zero
    ) -> Finding? {
        let alert = Alert(kind, severity, about: service.alertObject, key: key, reason: reason, advice: advice)
        return limits.applied(to: Finding(alert, of: service, snapshot, after: delay))
    }

    private var readLogs: (String, String) { ("Read its last output", "clusterctl service logs \(name) --tail 50") }

    private func tasks(_ health: ServiceHealth, _ time: inout SurveyTime) -> Finding? {
        guard let trouble = health.trouble else { return nil }
        let severity: Alert.Severity = health.running == 0 && !service.spec.runsToCompletion ? .critical : .warning
        // The task's own times count, so that a new leader does not begin the wait again.
        let since = trouble.task.status.state < .assigned ? trouble.task.createdAt : trouble.task.updatedAt
        let wait = limits.delay(of: .serviceDegraded) ?? .zero
        let stuck = time.isRecent(since, within: wait) ? wait : .zero
        if let waits = VolumeWait.list(of: service, snapshot) {
            let delay = VolumeWait.needsPerson(service, snapshot) ? .zero : stuck
            return finding(.serviceDegraded, severity, key: Self.tasksKey, waits.joined(separator: "; "), after: delay)
        }
        let (task, count) = (trouble.task, "\(health.running) of \(health.wanted) tasks")
        let cause = task.status.error ?? task.healthTrouble
        let detail = task.placeName(in: snapshot) + (cause.map { ": \($0)" } ?? " is \(task.status.state.rawValue)")
        let hasRun = task.status.state >= .starting && task.status.state != .rejected
        let advice = hasRun ? readLogs : ("See why", "clusterctl explain \(task.placeName(in: snapshot))")
        let isLoop = RestartPolicy.hasEnded(task) && trouble.state != .stuck
        return finding(
            isLoop ? .serviceRestarting : .serviceDegraded, severity, key: Self.tasksKey,
            "\(name) \(isLoop ? "keeps restarting and " : "")runs \(count). \(detail)", advice: advice,
            after: trouble.state == .recovering ? nil : trouble.state == .stuck ? stuck : .zero)
    }

    /// No leader, or several tasks that pass the leader check. A service without running tasks has the alert about its tasks.
    private func leader(_ health: ServiceHealth) -> Finding? {
        guard service.spec.hasLeaderCheck, health.running > 0, !service.isHeldBySleep else { return nil }
        let tasks = snapshot.taskSet(ofService: service.id).filter {
            $0.status.state == .running && $0.spec.checks?.leader != nil
        }
        guard !tasks.isEmpty else { return nil }
        guard let leader = snapshot.leader(ofService: service.id) else {
            return finding(
                .serviceDegraded, .critical, key: "leader",
                "\(name) has no leader: none of its tasks passes the leader check, so it gets no traffic",
                advice: readLogs, after: Self.electionTime)
        }
        let claims = tasks.count { $0.hasValidClaim && $0.nodeID.map(snapshot.isUp) == true }
        guard claims > 1 else { return nil }
        return finding(
            .serviceDegraded, .warning, key: "leaders",
            "\(claims) tasks of \(name) pass the leader check. Only \(leader.placeName(in: snapshot)) gets its traffic",
            advice: readLogs, after: Self.electionTime)
    }

    /// A first start that has failed, or has run for longer than its release allows.
    private func firstStart(_ health: ServiceHealth, _ time: inout SurveyTime) -> Finding? {
        guard health.hasFirstStart else { return nil }
        let severity: Alert.Severity = health.running == 0 ? .critical : .warning
        for task in snapshot.unfinishedFirstStarts(of: service) {
            if let failed = task.failedFirstStart {
                let reason = "\(failed.problem(of: name)). \(failed.advice(restarting: task))"
                return finding(.serviceDegraded, severity, key: Self.tasksKey, reason)
            }
            let limit = task.startLimit.map { Duration.nanoseconds($0) } ?? StackRelease.defaultTimeout
            guard !time.isRecent(max(task.createdAt, task.notBefore ?? .zero), within: limit) else { continue }
            return finding(
                .serviceDegraded, severity, key: Self.tasksKey,
                "the first start of \(name) has not finished after \(DurationText.human(limit).firstLowercased): \(task.trouble). "
                    + "It is not stopped, because that would leave incomplete data", advice: readLogs)
        }
        return nil
    }

    private func memory(_ health: ServiceHealth, _ time: inout SurveyTime) -> Finding? {
        // The alert about a job's run has the error of its task.
        guard let task = health.outOfMemory, !(service.spec.isJob && task.status.state == .failed),
            time.isRecent(task.lastMemoryKill ?? .zero, within: limits.duration(.killWindow))
        else { return nil }
        let limit = task.exceededMemoryLimit.map { $0 >> 20 }
        let node = snapshot.hostname(of: task.nodeID ?? "")
        let reason =
            "\(task.placeName(in: snapshot)) ran out of memory on \(node)"
            + (limit.map { " at its limit of \($0) MiB" } ?? " because the node had none left")
            + (task.ranOutOfMemory ? "" : ". The kernel killed some of its processes")
        let advice =
            limit.map { ("Raise the limit", "clusterctl service update \(name) --limit-memory \(max(1, $0) * 2)M") }
            ?? ("See what uses the node's memory", "clusterctl top")
        return finding(.outOfMemory, .warning, reason, advice: advice)
    }

    private func update(_ time: inout SurveyTime) -> Finding? {
        guard let status = service.updateStatus, status.awaitsPromotion != true else { return nil }
        if service.isPaused {
            return service.updateText.flatMap { finding(.updateFailed, .warning, "the service \($0)") }
        }
        guard [UpdateState.rollbackStarted, UpdateState.rollbackCompleted].contains(status.state),
            let failure = snapshot.versions(ofService: service.id).last?.updateFailure,
            time.isRecent(status.startedAt ?? .zero, within: limits.duration(.rollbackWindow))
        else { return nil }
        guard let task = failure.taskID.flatMap({ snapshot.get(ClusterTask.self, $0) }) else {
            return finding(.updateFailed, .warning, "the update of \(name) was rolled back \(failure.cause)")
        }
        return finding(
            .updateFailed, .warning,
            "the update of \(name) was rolled back. \(task.placeName(in: snapshot)): \(task.status.error ?? "it has exited")",
            advice: task.status.state == .rejected ? ("See its tasks", "clusterctl service ps \(name)") : readLogs)
    }

    private var run: Finding? {
        guard let run = service.lastResult, run.state == .failed else { return nil }
        let reason = "run \(run.number) of the job \(name) has failed" + (run.message.map { ": \($0)" } ?? "")
        return finding(.jobFailed, .warning, reason, advice: readLogs)
    }

    /// One skipped run may be a slow day. A second one in a row is a run that hangs.
    private var skippedRuns: Finding? {
        guard let runs = service.jobRuns, let run = runs.first(where: { !$0.isOver && $0.cause != .request }),
            runs.contains(where: {
                $0.state == .skipped && $0.number == run.number && $0.startedAt > run.startedAt && $0.times ?? 1 > 1
            })
        else { return nil }
        return finding(
            .jobFailed, .warning,
            "run \(run.number) of the job \(name) has not finished, so its later runs are skipped",
            advice: (
                "Give its runs a time limit", "clusterctl service update \(name) --label-add \(Label.jobTimeout)=1h"
            ))
    }

    private var image: Finding? {
        guard
            service.spec.labels?[Label.imageUpdate.name] != nil || service.spec.labels?[Label.imageGroup.name] != nil,
            let row = snapshot.newerImages(of: service), let problem = row.problem, row.gap != .readingTags
        else { return nil }
        return finding(
            .imageUnchecked, .warning,
            "\(name) may miss automatic updates of \(service.spec.pinnedImage.name): \(problem)",
            advice: ("Correct it, and check again", "clusterctl stack outdated \(service.spec.stack ?? "")"))
    }

    /// Counts slots, because an update may run two tasks in one.
    private var separateDatabases: Finding? {
        guard !service.spec.hasOneSlot, SeparateDatabases.areIn(service.spec) else { return nil }
        let running = snapshot.taskSet(ofService: service.id).filter {
            $0.status.state == .running && $0.desiredState == .running
        }
        let count = Set(running.map { $0.placeName(in: snapshot) }).count
        guard count > 1 else { return nil }
        return finding(
            .volumeProblem, .warning,
            "\(name) runs \(count) database servers under one name. They do not share data, and clients reach any of them. "
                + "Keep one replica, or set the label \(Label.replicatedData)=true if the servers replicate")
    }

    /// A deployment keeps such a port only if it was open before.
    private var openDatabase: Finding? {
        guard let port = DatabasePorts.openWithoutAddress(in: service.spec).first?.targetPort,
            service.spec.hasStackNotes
        else { return nil }
        return finding(
            .portOpen, .warning,
            "\(name) publishes port \(port), that of \(DatabasePorts.programs[port] ?? ""), on all addresses and past the "
                + "hosts' firewalls. Give the port an address in the Compose file: 127.0.0.1 closes it, and 0.0.0.0 keeps it"
        )
    }

    private var ports: Finding? {
        guard !nodesWithTakenPorts.isEmpty, service.endpoint.ports != nil else { return nil }
        var service = service
        service.serviceStatus = ServiceRoutes.status(of: service, snapshot, nodesWithTakenPorts: nodesWithTakenPorts)
        let warnings = service.portWarnings(nodes: nodesWithTakenPorts.namesByID)
        return warnings.isEmpty ? nil : finding(.portTaken, .warning, warnings.joined(separator: "; "))
    }
}
