package import APIClient
import Doctor
import HTTP
package import Model
package import Platform
package import SSH

/// Restarts daemons or hosts one after the other: `cluster upgrade` and `node reboot`. It stops at the first problem.
package struct Maintenance: Sendable {
    private enum Limits {
        static let look: Duration = .milliseconds(500)
        /// A call can hang when the host of the manager that is asked goes away.
        static let call: Duration = .seconds(20)
        /// How long the cluster has to stay healthy before the next node.
        static let calm: Duration = .seconds(3)
    }

    /// Replaces the user in the nodes' labels.
    package var user: String?
    /// The limit of each wait.
    package var timeout: Duration = .seconds(600)
    let cluster: EngineClient
    private let ssh: SSHClient
    let progress: HostProgress
    let time: any TimeSource

    package init(cluster: EngineClient, ssh: SSHClient, progress: HostProgress, time: any TimeSource) {
        (self.cluster, self.ssh, self.progress, self.time) = (cluster, ssh, progress, time)
    }

    /// Installs a new version on the nodes. Their containers keep running, except on hosts that reboot into a new image.
    ///
    /// - Returns: false if all nodes had that version already.
    package func upgrade(_ nodes: [Node], to software: Software) async throws -> Bool {
        if let refusal = try await cluster.nodes().upgradeRefusal {
            throw Failure(refusal, hint: "Nothing was changed.")
        }
        let obstacle = { @Sendable (host: HostSurvey) -> String? in
            if case .onHost = software, host.imageVersion != nil {
                return "it runs Martlet's OS image. Use --image URL"
            }
            if case .image = software, let reason = Self.ownHostObstacle(host) { return reason }
            return software.obstacle(on: host)
        }
        var hasChanged = false
        let result = { (version: String, host: RemoteHost) -> String in
            guard version != host.survey.version else { return "already runs \(version)" }
            hasChanged = true
            return "runs \(version)"
        }
        try await visit(nodes, unless: obstacle) { node, host, unlockKey in
            guard case .image = software else {
                try await handOverLead(from: node)
                progress.show(node.displayName, "installing")
                let version = try await software.install(on: host)
                if !host.survey.isRunning { _ = try await host.login.run("systemctl start clusterd") }
                try await waitForReturn(of: node, on: host, unlockKey: unlockKey)
                return result(version, host)
            }
            progress.show(node.displayName, "downloading the image")
            let version = try await software.install(on: host)
            guard version != host.survey.imageVersion else {
                try await activate(node)
                return result(version, host)
            }
            let running = try await reboot(node, on: host, unlockKey: unlockKey).imageVersion
            guard running == version else {
                throw Failure(
                    "version \(version) did not come up, and the host has returned to \(running ?? "its previous image")"
                )
            }
            return result(version, host)
        }
        return hasChanged
    }

    /// Drains each node, reboots its host and activates it again. Volumes stay where they are.
    package func reboot(_ nodes: [Node]) async throws {
        try await visit(nodes, unless: Self.ownHostObstacle) { node, host, unlockKey in
            try await reboot(node, on: host, unlockKey: unlockKey)
            return "rebooted"
        }
    }

    private static func ownHostObstacle(_ host: HostSurvey) -> String? {
        (try? Files.readText("/proc/sys/kernel/random/boot_id"))?.trimmed == host.bootID
            ? "its reboot would interrupt this command. Run the command on another machine" : nil
    }

    /// Logs in to all hosts before anything changes, then does `work` on one node at a time.
    ///
    /// - Parameter work: gets the unlock key of the managers, and returns the text for the node's line.
    private func visit(
        _ nodes: [Node], unless obstacle: @escaping @Sendable (HostSurvey) -> String?,
        work: (Node, RemoteHost, _ unlockKey: String) async throws -> String
    ) async throws {
        let unlockKey = try await cluster.fetch(SwarmUnlockKey.self, ["swarm", "unlockkey"]).unlockKey
        let hosts = try await nodes.mapSideBySide { node in
            let host = try await logIn(to: node)
            try await host.confirm(isHostOf: node)
            if let reason = obstacle(host.survey) { throw Failure("\(node.displayName): \(reason).") }
            return (node.id, host)
        }.allValues(hint: "Nothing was changed. To leave a node out, name the others.")
        defer { for (_, host) in hosts { host.login.close() } }
        var waiting = Dictionary(hosts) { $1 }
        var before = try await health()
        while let node = before.next(among: Set(waiting.keys)), let host = waiting.removeValue(forKey: node.id) {
            do {
                try checkQuorum(without: node, before)
                let result = try await work(node, host, unlockKey)
                before = try await waitUntilHealthy(after: node, as: before)
                progress.show(node.displayName, result)
            } catch {
                let rest = waiting.count == 1 ? "1 node was" : "\(waiting.count) nodes were"
                throw Failure(
                    "stopped at node \(node.displayName): \(error)",
                    hint: (waiting.isEmpty ? "" : "\(rest) not touched. ")
                        + "'clusterctl doctor' helps to find the cause. Then run the same command again.")
            }
        }
    }

    func logIn(to node: Node) async throws -> RemoteHost {
        guard let address = node.sshDestination(user: user) else {
            throw Failure("node \(node.displayName) has no valid address for ssh", hint: node.sshAdvice)
        }
        do { return try await RemoteHost(address, ssh: ssh, time: time) } catch var failure as Failure {
            failure.hint = [failure.hint, "--ssh-user names another user.", node.sshAdvice].compactMap(\.self).joined(
                separator: " ")
            throw failure
        }
    }

    private func checkQuorum(without node: Node, _ health: ClusterHealth) throws(Failure) {
        guard node.managerStatus != nil, !health.keepsQuorum(without: node) else { return }
        guard health.nodes.count(where: { $0.managerStatus != nil }) <= 2 else {
            throw Failure("too few other managers are reachable, so the cluster would lose its leader")
        }
        progress.warning(
            "the cluster has no leader while \(node.displayName) restarts. Containers on other nodes keep running")
    }

    /// Makes another manager the leader, so that the restart causes no election.
    private func handOverLead(from node: Node) async throws {
        guard node.managerStatus?.leader == true,
            try await health().nodes.contains(where: { $0.id != node.id && $0.managerStatus != nil })
        else { return }
        try await cluster.call(.post, ["swarm", "transfer"])
        try await wait(node, "transferring the leadership") {
            try await health().nodes.contains { $0.id != node.id && $0.managerStatus?.leader == true }
                ? nil : "it is still the leader"
        }
    }

    /// - Returns: the state of the host after its boot.
    @discardableResult
    private func reboot(_ node: Node, on host: RemoteHost, unlockKey: String) async throws -> HostSurvey {
        try await cluster.changeNode(node.id) { spec in
            let note = [Label.availabilityAfterReboot.name: spec.availability.rawValue]
            spec.labels = (spec.labels ?? [:]).merging(note) { first, _ in first }
            spec.availability = .drain
        }
        do {
            try await wait(node, "draining") {
                let tasks = try await cluster.fetch(
                    [ClusterTask].self, ["tasks"], query: [EngineClient.filters(["node": [node.id]])])
                let count = tasks.unfinished.leavingOnDrain.count
                return count == 0 || node.status.state != .ready ? nil : "\(count) of its tasks have not stopped"
            }
            try await handOverLead(from: node)
            // The host may close the connection before it answers.
            do { try await host.login.perform("reboot", "systemctl reboot") } catch let failure as Failure
                where failure.isOutcomeUnknown
            {}
            host.login.close()
            var booted = host
            try await wait(node, "rebooting") {
                booted = try await RemoteHost(host.login.host, ssh: ssh, time: time)
                return booted.survey.bootID == host.survey.bootID
                    ? "it has not rebooted" : booted.survey.isRunning ? nil : "its clusterd does not run"
            }
            defer { booted.login.close() }
            try await waitForReturn(of: node, on: booted, unlockKey: unlockKey)
            try await activate(node)
            return booted.survey
        } catch {
            throw Failure(
                "\(error)", hint: "The node stays drained until it was rebooted, or until 'clusterctl node activate'.")
        }
    }

    /// Gives a node the availability that it had before its reboot.
    private func activate(_ node: Node) async throws {
        try await wait(node, "activating") {
            try await cluster.changeNode(node.id) { spec in
                let former = spec.labels?.removeValue(forKey: Label.availabilityAfterReboot.name).flatMap(
                    NodeAvailability.init)
                if let former, spec.availability == .drain { spec.availability = former }
            }
            return nil
        }
    }

    /// Waits until the node's own daemon has a session with the leader. The managers list it as ready throughout a short restart.
    private func waitForReturn(of node: Node, on host: RemoteHost, unlockKey: String) async throws {
        progress.show(node.displayName, "waiting for clusterd")
        if try await host.waitForDaemon().swarm.localNodeState == .locked, node.managerStatus != nil {
            try await host.engine.call(.post, ["swarm", "unlock"], json: SwarmUnlockKey(unlockKey: unlockKey))
        }
        try await wait(node, "waiting for its connection to the leader") {
            try await host.examiner.report().isConnected == true ? nil : "it has no connection to a leader"
        }
    }

    private func waitUntilHealthy(after node: Node, as before: ClusterHealth) async throws -> ClusterHealth {
        var (now, healthySince) = (before, Duration?.none)
        try await wait(node, "checking the cluster") {
            let since = healthySince.take() ?? time.monotonic
            now = try await health()
            let regressions = now.regressions(since: before, restarted: node.id)
            guard regressions.isEmpty else { return regressions.joined(separator: ", ") }
            healthySince = since
            return time.monotonic - since >= Limits.calm ? nil : "the cluster does not stay healthy"
        }
        return now
    }

    private func health() async throws -> ClusterHealth {
        try await withTimeLimit(Limits.call, on: time) {
            ClusterHealth(
                nodes: try await cluster.nodes(),
                services: try await cluster.fetch([Service].self, ["services"], query: [("status", "true")]))
        }
    }

    /// Shows a step, and repeats `obstacle` until it returns nil. An error counts as an obstacle, because daemons restart meanwhile.
    private func wait(_ node: Node, _ step: String, until obstacle: () async throws -> String?) async throws {
        progress.show(node.displayName, step)
        var last: String?
        try await time.poll(every: Limits.look, within: timeout) {
            do { last = try await obstacle() } catch { last = error.firstLine }
            return last == nil
        }
        if let last { throw Failure("after \(DurationText.human(timeout).lowercased()) of \(step): \(last)") }
    }
}
