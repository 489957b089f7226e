import Model
import Platform

/// Readiness checks, leader checks, and the handover of a leader.
///
/// Their results are part of the stored status. After a restart of the daemon a task keeps them, until a check has failed often enough.
extension Worker {
    private enum CheckLimits {
        /// The longest interval while a task starts.
        static let startInterval: Duration = .seconds(1)
        /// The interval of the leader check after a handover command.
        static let handoverPoll: Duration = .milliseconds(200)
    }

    func beginChecks(of task: ClusterTask) {
        if let check = task.spec.checks?.readiness {
            // Ends with the container.
            Task { await repeatCheck(check, of: task.id) { failure, _ in .readiness(failure: failure) } }
        }
        if let check = task.spec.checks?.leader {
            // Ends with the container.
            Task { await repeatCheck(check, of: task.id) { .leaderCheck(claim: $0 == nil ? $1 : nil) } }
        }
        if let report = task.spec.checks?.report {
            // Ends with the container.
            Task { await repeatReport(report, of: task.id) }
        }
    }

    /// - Parameter event: makes the event from a result, and from the challenge that was known before the attempt.
    private func repeatCheck(
        _ check: TaskCheck, of taskID: String, event: (_ failure: String?, _ challenge: Int) -> TaskStateMachine.Event
    ) async {
        let run = machines[taskID]?.restarts.count
        var failures = 0
        while let machine = machines[taskID], machine.isRunning, machine.restarts.count == run {
            let failure = await engine.attempt(check, in: machine.task.containerID)
            guard let current = machines[taskID], current.restarts.count == run else { return }
            failures = failure == nil ? 0 : failures + 1
            let isStarting = current.status.state < .running
            if failure == nil || failures >= check.retries || isStarting {
                handle(event(failure, machine.task.leadership?.challenge ?? 0), of: taskID)
            }
            let interval = Duration.nanoseconds(check.interval)
            let pause = isStarting ? min(interval, CheckLimits.startInterval) : interval
            guard (try? await loop.time.pause(for: pause)) != nil else { return }
        }
    }

    /// Runs the handover command of a leader, and waits until its leader check fails. It joins a handover that is in progress.
    func handOver(_ task: ClusterTask) async {
        if let running = handovers[task.id] { return await running.value }
        guard let handover = task.spec.checks?.handover, let check = task.spec.checks?.leader,
            machines[task.id]?.mayHandOver == true, mayHaveFollower(task)
        else { return }
        // Awaited below. It is a task so that a stop can wait for it too.
        let running = Task {
            await perform(handover, until: check, in: task)
            handovers[task.id] = nil
        }
        handovers[task.id] = running
        await running.value
    }

    /// False for a single replica, and while the whole service stops. A node knows other tasks only through their networks.
    private func mayHaveFollower(_ task: ClusterTask) -> Bool {
        let isOnNetwork = task.networksAttachments?.contains { !$0.addresses.isEmpty } == true
        return !isOnNetwork
            || networkState.networks.contains { network in
                network.endpoints.contains {
                    $0.serviceID == task.serviceID && $0.taskID != task.id && ($0.role == .follower || $0.isReady)
                }
            }
    }

    private func perform(_ handover: TaskChecks.Handover, until check: TaskCheck, in task: ClusterTask) async {
        let limit = Duration.nanoseconds(handover.timeout)
        let end = loop.time.monotonic + limit
        log.info("the leader of a service hands over", ["task": task.containerName])
        do {
            try await run(ContainerHook(handover.command), Label.handover.name, in: task, atMost: limit)
            while loop.time.monotonic < end {
                guard await engine.attempt(check, in: task.containerID) == nil else {
                    return handle(.leaderCheck(claim: nil), of: task.id)
                }
                try await loop.time.pause(for: CheckLimits.handoverPoll)
            }
            log.warning("the task still passes its leader check after the handover", ["task": task.containerName])
        } catch { log.warning("the handover has failed", ["task": task.containerName, "error": "\(error)"]) }
    }
}
