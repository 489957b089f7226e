package import APIClient
import Compose
import HTTP
package import Model
import Platform

/// The rule for services that do their work once, such as migrations: only a deployment of their source runs a definition that has
/// failed or was taken back.
///
/// | step | a one-time service |
/// |---|---|
/// | deployment | runs if its definition differs, or if all its tasks have failed |
/// | edit, variable | runs if the step changes it, unless it is `withheld` or `wasRolledBack` |
/// | upgrade, automatic update | runs if it gets a newer build, unless `check(builds:in:isAutomatic:)` refuses that |
/// | restart | runs if it is named, unless it is `withheld` |
/// | rollback | gets its earlier definition, and does not run (`Service.isRestored`) |
/// | restore from a backup | runs, unless it was `withheld` or restored. It then returns as in a rollback |
package struct OneTimeServices {
    private let present: [String: Service]
    /// The tasks of each service ID, the oldest first.
    private let tasks: [String: [ClusterTask]]

    /// - Parameter tasks: of these services, including the ones that have ended.
    package init(among services: [Service], tasks: [ClusterTask]) {
        present = services.byName
        self.tasks = Dictionary(grouping: tasks.sorted { $0.createdAt < $1.createdAt }, by: \.serviceID)
    }

    /// The names of the one-time services of a release: jobs, services that others await as completed, and those that have completed.
    package func names(in spec: ReleaseSpec, of release: StackRelease) -> Set<String> {
        let awaited = spec.awaitedAsCompleted
        let end = release.endedAt ?? release.updatedAt
        let services = spec.stack.services.filter { service in
            service.spec.isStartedByDeployment
                && (service.spec.isJob || awaited.contains(service.name)
                    || spec.restored?.contains(service.name) == true
                    || service.spec.mayStayComplete && hasCompleted(service.name, asOf: end))
        }
        return Set(services.map(\.name))
    }

    /// The names of the one-time services whose current definition may come from a release that has failed or was taken back.
    package func withheld(in basis: StackBasis) -> Set<String> {
        var all = names(in: basis.spec, of: basis.release)
        for (release, spec) in zip(basis.releases.unfinished, basis.unfinished) {
            all.formUnion(names(in: spec, of: release))
        }
        return basis.touched.union(basis.spec.spared).filter { name in
            guard let service = present[name] else { return false }
            // One that has never completed is known only by its restart policy.
            return all.contains(name) || service.isRestored == true
                || service.spec.isNeverRestarted && service.mayHaveGivenUp
        }
    }

    /// Whether a rollback has restored a service. Stored variables outlast a rollback, so an edit could bring its later definition back.
    func wasRolledBack(_ name: String, in basis: StackBasis) -> Bool {
        // A restart ends `isRestored`.
        present[name]?.isRestored == true
            || basis.spec.restored?.contains(name) == true && basis.spec.changed.contains(name)
    }

    /// Refuses newer builds that would run a one-time service with a build that was taken back, or with a change that an edit has withheld.
    ///
    /// - Parameters:
    ///   - builds: their digests, by the names of the services.
    ///   - isAutomatic: whether no user asks for them. A user may repeat an upgrade, and `NewerImages.tried` decides about an update.
    package func check(builds: [String: String], in basis: StackBasis, isAutomatic: Bool) throws(Failure) {
        let repeatable = isAutomatic ? ["update"] : ["update", "upgrade"]
        let others = basis.releases.filter { !repeatable.contains(String($0.reason.cut(byte: " ").before)) }
        let deployed = Set(others.flatMap(\.images).compactMap { PinnedImage($0).digest })
        let spared = withheld(in: basis).intersection(basis.spec.spared)
        for (name, digest) in builds.sorted(by: { $0.key < $1.key })
        where spared.contains(name) || wasRolledBack(name, in: basis) && deployed.contains(digest) {
            throw Failure(
                "the newer build would run a definition of \(name) that has failed or was rolled back. "
                    + "\(basis.release.pullAdvice) to run it")
        }
    }

    /// The names of the one-time services of which a release has started a container.
    package func started(by release: StackRelease, _ spec: ReleaseSpec) -> [String] {
        let known = names(in: spec, of: release)
        return spec.changed.filter { name in
            guard let service = present[name], known.contains(name) || service.spec.isNeverRestarted else {
                return false
            }
            return (tasks[service.id] ?? []).contains {
                $0.createdAt >= release.createdAt && $0.status.containerStatus != nil
            }
        }
    }

    /// Whether a new release creates, changes or repeats a one-time service or an init service.
    package func runsAny(in spec: ReleaseSpec, after previous: StackRelease) -> Bool {
        let known = names(in: spec, of: previous)
        return spec.stack.services.contains { service in
            guard spec.changed.contains(service.name), spec.restored?.contains(service.name) != true else {
                return false
            }
            // One that has never completed is known only by its restart policy.
            return known.contains(service.name) || service.spec.group?.role == .before
                || service.spec.isStartedByDeployment && service.spec.isNeverRestarted
        }
    }

    /// Whether the last task of a service has ended and gets no successor.
    package func hasFinished(_ service: Service) -> Bool {
        let tasks = tasks[service.id] ?? []
        return service.isRestored == true
            || tasks.last?.isFinished == true && !tasks.contains { $0.status.state == .running }
    }

    /// Whether the last task of a service has failed and gets no successor.
    func hasFailedForGood(_ service: Service) -> Bool {
        service.spec.isNeverRestarted && tasks[service.id]?.last?.status.state == .failed
    }

    /// Whether a deployment runs a service again although its definition is unchanged.
    static func runsAgain(_ reading: ServiceReading) -> Bool {
        let (service, lines) = (reading.service, reading.convergence().lines)
        // No program has failed if tasks were only rejected, for example during the outage of a registry.
        let ends = Set(reading.tasks.map(\.status.state).filter(\.isTerminal)).subtracting([.shutdown])
        if service.hasFailedUpdate, ends == [.rejected] { return true }
        let wasRolledBack = reading.tasks.contains { $0.isFinal == true && !$0.hasDoneItsWork }
        // Tasks that have completed must not run twice, so one of them prevents the repetition.
        return (service.mayHaveGivenUp || wasRolledBack) && !lines.isEmpty && lines.allSatisfy(\.hasFailed)
    }

    private func hasCompleted(_ name: String, asOf time: Timestamp) -> Bool {
        let attempts = (present[name].flatMap { tasks[$0.id] } ?? []).filter {
            !Convergence.failures.contains($0.status.state)
        }
        // The history of tasks is shorter than that of releases.
        return (attempts.last { $0.createdAt <= time } ?? attempts.first)?.hasDoneItsWork == true
    }
}

extension ReleaseSpec {
    /// The names of the services that a deployment starts, and that others await as completed.
    var awaitedAsCompleted: Set<String> {
        let keys = Set(stack.services.flatMap { $0.dependencies.filter { $0.value == .completed }.keys })
        return Set(stack.services.filter { keys.contains($0.key) && $0.spec.isStartedByDeployment }.map(\.name))
    }

    /// The names of the services that must complete before the release is done, even if no dependent changes.
    package var mustComplete: Set<String> { awaitedAsCompleted.subtracting(spared).subtracting(restored ?? []) }
}

extension EngineClient {
    /// The tasks by which `OneTimeServices` judges these services.
    package func taskHistory(of services: [Service]) async throws -> [ClusterTask] {
        let ids = services.filter { $0.spec.mayStayComplete && !$0.spec.isJob }.map(\.id)
        // More IDs would make the request's target too long.
        let batch = 50
        var tasks: [ClusterTask] = []
        for start in stride(from: 0, to: ids.count, by: batch) {
            let filter = Self.filters(["service": Array(ids[start...].prefix(batch))])
            tasks += try await fetch([ClusterTask].self, ["tasks"], query: [filter])
        }
        return tasks
    }

    /// The one-time services that have failed in a release and are not restarted, so that only a deployment runs them again.
    package func failedOneTimeServices(in stack: String) async throws -> [Service] {
        guard let basis = try await basis(of: stack), !basis.unfinished.isEmpty else { return [] }
        let present = try await services(inStack: stack).filter { !$0.spec.isOneTimeCommand }
        let rule = OneTimeServices(among: present, tasks: try await taskHistory(of: present))
        let withheld = rule.withheld(in: basis)
        return present.filter { withheld.contains($0.name ?? "") && rule.hasFailedForGood($0) }
    }

    /// Applies `OneTimeServices.check(builds:in:isAutomatic:)` to a user's upgrade.
    package func checkOneTimeServices(in stack: String, getting builds: [String: String]) async throws {
        guard let basis = try await basis(of: stack) else { return }
        let present = try await services(inStack: stack).filter { !$0.spec.isOneTimeCommand }
        try OneTimeServices(among: present, tasks: try await taskHistory(of: present))
            .check(builds: builds, in: basis, isAutomatic: false)
    }

    /// The services whose tasks `stack restart` replaces: the named ones and those with `restart: true` for them in `depends_on`.
    ///
    /// - Parameter named: as the files or the cluster name them; empty for the whole stack.
    /// - Throws: `Failure` if a named one has a definition that only a deployment may run.
    package func servicesToRestart(in stack: String, named: [String]) async throws -> [Service] {
        let present = try await services(inStack: stack).filter { !$0.spec.isOneTimeCommand }
        let basis = try await basis(of: stack)
        let rule = OneTimeServices(among: present, tasks: try await taskHistory(of: present))
        let all = Set(present.compactMap(\.name))
        let chosen = Set(named.map { all.contains("\(stack)_\($0)") ? "\(stack)_\($0)" : $0 })
        let withheld = basis.map(rule.withheld) ?? []
        if let basis, let name = chosen.intersection(withheld).min() {
            throw Failure(
                "\(name) has the definition of a release that has failed or was rolled back, so a restart does not run it",
                hint: "\(basis.release.redeployAdvice) to run it.")
        }
        var restarted = named.isEmpty ? all : chosen
        var keys: Set<String> = []
        // Each service stands after those that it depends on.
        for service in basis?.spec.stack.services ?? []
        where restarted.contains(service.name) || !keys.isDisjoint(with: service.restartsWith ?? []) {
            keys.insert(service.key)
            restarted.insert(service.name)
        }
        return present.filter { service in
            let (spec, name) = (service.spec, service.name ?? "")
            return restarted.contains(name) && !withheld.contains(name) && spec.restartObstacle == nil
                && (chosen.contains(name) || !(spec.isJob || spec.isNeverRestarted || rule.hasFinished(service)))
        }
    }
}

extension Service {
    /// Whether no task runs, restarts are limited, and it is a deployment that starts the tasks.
    var mayHaveGivenUp: Bool {
        let isLimited = spec.isNeverRestarted || (spec.taskTemplate.restartPolicy?.maxAttempts ?? 0) > 0
        return serviceStatus?.runningTasks == 0 && isLimited && spec.isStartedByDeployment && isRestored != true
    }

    /// Whether it has done its work or given up, so that any change of its tasks' settings would run it again.
    var hasEnded: Bool {
        let isComplete =
            spec.mayStayComplete && serviceStatus.map { $0.runningTasks == 0 && $0.completedTasks > 0 } == true
        return isComplete || mayHaveGivenUp || isRestored == true
    }

    /// Whether its update or rollback is paused because tasks have failed.
    package var hasFailedUpdate: Bool { isPaused && updateStatus?.awaitsPromotion != true }
}

extension ServiceSpec {
    /// Whether a schedule or a command starts the job, and not a deployment.
    var waitsForTrigger: Bool { [Label.schedule.name, Label.jobParameters.name].contains { labels?[$0] != nil } }

    /// Why `stack restart` leaves the service alone even if it is named, and what to do; nil if it does not.
    package var restartObstacle: String? {
        if isStopped { return "it is stopped. Run 'clusterctl stack start \(stack ?? "") \(nameInStack)'" }
        if let group, group.role == .before {
            return "it runs before each task of \(group.service). Restart that service"
        }
        return isJob && waitsForTrigger ? "only its schedule or 'clusterctl job run \(name ?? "")' starts it" : nil
    }

    /// Members of a group run whenever the tasks of their main service start.
    fileprivate var isStartedByDeployment: Bool { group == nil && !waitsForTrigger }

    var isNeverRestarted: Bool { taskTemplate.restartPolicy?.condition == RestartPolicy.Condition.none }
}
