import Engine
import Model
import Platform

/// A task with routes and without a health check counts as healthy once the ports of its routes accept connections, and it
/// has answered the requests of `TaskRouting.checks`. A task that wakes also waits for the ports that were open before its sleep.
extension Worker {
    private enum PortLimits {
        /// The bounds of the pause between two polls, which is a hundredth of the time so far. Requests may be waiting for the task.
        static let shortestPoll: Duration = .milliseconds(20)
        static let longestPoll: Duration = .milliseconds(250)
        /// How long a waking task waits for its former ports, and how many of them it remembers.
        static let waking: Duration = .seconds(30)
        static let formerPorts = 16
        /// The kernel chooses ports from here on, so a program gets other ones at each start.
        static let firstEphemeral: UInt16 = 32_768
        /// After this time, the task's status names the port. Earlier it would flash up during every start.
        static let patience: Duration = .seconds(2)
    }

    enum AnswerLimits {
        /// The pauses after a bad answer. Each request is a line in the program's log.
        static let pauses = Backoff(from: .milliseconds(100), to: .seconds(2))
        /// The time limits of the requests. The first page of a program may be slow.
        static let times = Backoff(from: .seconds(2), to: .seconds(30))
        /// The pause before the second request. A server may answer once, and then load its program and hang.
        static let second: Duration = .milliseconds(500)
        /// How long a task of an update may answer with status 500. 502 and 503 have no limit: they mean that it is still starting.
        static let errors: Duration = .seconds(60)
    }

    /// Returns once the task has passed its checks, or has ended. Its routes may change meanwhile.
    func awaitPorts(of taskID: String) async {
        let time = loop.time
        let start = time.monotonic
        var attempts = 0
        var errorsBegan: Duration?
        var hasPassed = false
        while let machine = machines[taskID], machine.status.isBeingChecked {
            let (problem, pause): (String, Duration)
            if let closed = await closedPort(of: machine, after: time.monotonic - start) {
                problem = closed
                pause = min(max(PortLimits.shortestPoll, (time.monotonic - start) / 100), PortLimits.longestPoll)
            } else if let failure = await ask(machine.task, within: AnswerLimits.times.pause(after: attempts)) {
                problem = failure
                pause = AnswerLimits.pauses.pause(after: attempts)
                attempts += 1
                let hasError = machines[taskID]?.status.containerStatus?.answer == TaskRouting.serverError
                errorsBegan =
                    hasError && machine.task.routing?.failsAtErrors == true ? errorsBegan ?? time.monotonic : nil
                if let errorsBegan, time.monotonic - errorsBegan >= AnswerLimits.errors {
                    return handle(.health(.unhealthy, failedCheck: failure), of: taskID)
                }
            } else {
                let isFirst = !hasPassed && machine.task.routing?.checks != nil
                if isFirst || machine.status.containerStatus?.awaitsSecondAnswer == true {
                    handle(.passed(isFirst: isFirst), of: taskID)
                }
                handle(.health(.healthy), of: taskID)
                guard isFirst, (try? await time.pause(for: AnswerLimits.second)) != nil else { return }
                hasPassed = true
                continue
            }
            if time.monotonic - start >= PortLimits.patience {
                handle(.health(.starting, failedCheck: problem), of: taskID)
            }
            guard (try? await time.pause(for: pause)) != nil else { return }
        }
    }

    /// Notes the open ports of the task that one replaces for sleep. Without a health check, nothing else tells when it is ready again.
    func noteFormerPorts(of task: ClusterTask) async {
        if let ports = task.formerPorts { return handle(.formerPorts(ports), of: task.id) }
        guard task.isForWaking == true, let old = task.replaces, machines[old]?.task.specVersion == task.specVersion
        else { return }
        // A sidecar reaches its application on a loopback address.
        let open = await engine.openPorts(of: Self.containerID(old), withLoopback: true)
        let ports = open.filter { $0 < PortLimits.firstEphemeral }
        handle(.formerPorts(Array(ports.sorted().prefix(PortLimits.formerPorts))), of: task.id)
    }

    /// The message about a port that a starting task has yet to open; nil if there is none.
    private func closedPort(of machine: TaskStateMachine, after time: Duration) async -> String? {
        if machine.task.awaitsPorts, let port = await closedPorts(of: machine).first {
            return "nothing listens on port \(port) of its route, or only on 127.0.0.1"
        }
        guard time < PortLimits.waking, !machine.status.formerPorts.isEmpty else { return nil }
        let open = await engine.openPorts(of: Self.containerID(machine.task.id), withLoopback: true)
        return machine.status.formerPorts.first { !open.contains($0) }.map { "nothing listens on port \($0) yet" }
    }

    /// Sends the requests of a task's checks, and reports the highest status.
    ///
    /// - Returns: what is wrong with the answers; nil if they pass.
    func ask(_ task: ClusterTask, within limit: Duration) async -> String? {
        let owner = task.mainTask.flatMap { machines[$0.id]?.task } ?? task
        guard let routing = task.routing, let checks = routing.checks,
            let address = owner.networksAttachments?.first(where: { $0.network.id == routing.networkID })?.addresses
                .first
        else { return nil }
        let advice = "The label martlet.update.check names another path, or is off"
        var worst: (code: Int, url: String)?
        for check in checks {
            guard let port = machines[task.id]?.status.resolve(port: check.port) else { continue }
            let url = "\(check.host):\(port)\(check.path)"
            guard
                let code = await engine.answer(
                    of: Self.containerID(task.id), to: check, at: "\(address.cut(byte: "/").before):\(port)",
                    within: limit)
            else { return "its port is open, but \(url) does not respond over \(check.upstream.rawValue). \(advice)" }
            if code > worst?.code ?? 0 { worst = (code, url) }
        }
        guard let (code, url) = worst else { return nil }
        handle(.answered(code), of: task.id)
        return code < TaskRouting.serverError || routing.acceptsErrors == true
            ? nil : "\(url) responds with status \(code). \(advice)"
    }

    /// Reports the closed ports of a task that got other routes while it runs, so that `route ls` can name them.
    func watchPorts(of taskID: String) async {
        let ports = machines[taskID]?.task.routing?.ports
        while let machine = machines[taskID], machine.status.state == .running, machine.task.routing?.ports == ports {
            let closed = await closedPorts(of: machine)
            guard machines[taskID]?.task.routing?.ports == ports else { return }
            handle(.closedPorts(closed), of: taskID)
            guard !closed.isEmpty, (try? await loop.time.pause(for: PortLimits.patience)) != nil else { return }
        }
    }

    private func closedPorts(of machine: TaskStateMachine) async -> [UInt16] {
        let wanted = (machine.task.routing?.ports.values).map { $0.compactMap(machine.status.resolve) } ?? []
        let open = await engine.openPorts(of: Self.containerID(machine.task.id), withLoopback: false)
        return Set(wanted).subtracting(open).sorted()
    }
}

extension ClusterTask {
    /// A member of its group may have the port, and starts only once this task runs. A task with checks may keep its port closed
    /// until it is ready or leads.
    var awaitsPorts: Bool { routing != nil && neededMembers == nil && !spec.hasTrafficChecks }
}

extension TaskStatus {
    /// The ports that a waking task waits for. See `Worker.noteFormerPorts`.
    var formerPorts: [UInt16] { state < .running ? containerStatus?.closedPorts ?? [] : [] }

    /// Whether the task has yet to open its ports, or to answer there.
    var isBeingChecked: Bool { state < .running || state == .running && containerStatus?.awaitsSecondAnswer == true }
}
