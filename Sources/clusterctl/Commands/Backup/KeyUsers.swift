import APIClient
import Model
import Platform
import Stacks

/// The services of a stack that use its keys. They are stopped during a restore, which would overwrite what they write.
struct KeyUsers {
    private static let interval: Duration = .milliseconds(100)

    let stack: String
    let session: Session

    /// Stops them, restores the volumes and then the keys, and starts those that it has stopped.
    ///
    /// If the volumes fail, the keys stay as they are. If the keys fail, the services stay stopped.
    func whileStopped(volumes: () async throws -> Void, keys: () async throws -> Void) async throws {
        let restart: String = "'clusterctl stack start \(stack)' starts the services"
        session.console.line(
            "stopping the services that use the keys. If this command is interrupted, repeat it. Afterwards, \(restart)"
        )
        var stopped: Set<String?> = []
        do {
            _ = try await StackServiceEdit.run(of: stack, session, verb: "stopped") { spec in
                guard spec.usesDiscovery, !spec.isStopped else { return }
                spec.isStopped = true
                stopped.insert(spec.name)
            }
            try await waitForTasks()
            try await volumes()
        } catch {
            do { try await start(stopped) } catch { session.console.warn(of: ["\(error). \(restart)"]) }
            throw error
        }
        do { try await keys() } catch {
            throw Failure(
                "the keys of \(stack) were not restored: \(error)",
                hint: "The services that use them stay stopped. Repeat the command. Afterwards, \(restart).")
        }
        try await start(stopped)
    }

    private func start(_ names: Set<String?>) async throws {
        guard !names.isEmpty else { return }
        _ = try await StackServiceEdit.run(of: stack, session, verb: "started") { spec in
            if names.contains(spec.name) { spec.isStopped = false }
        }
    }

    /// Does not wait for nodes that are down, because their data is often the reason for the restore.
    private func waitForTasks() async throws {
        let services: [Service] = try await session.engine.services(inStack: stack)
        let ids = Set(services.filter { $0.spec.usesDiscovery && $0.spec.isStopped }.map(\.id))
        var left: ClusterTask?
        try await session.wait(every: Self.interval, within: ConvergenceWatch.defaultTimeout) {
            let tasks: [ClusterTask] = try await session.engine.fetch([ClusterTask].self, ["tasks"])
            let down = Set(((try? await session.engine.nodes()) ?? []).filter { $0.status.state == .down }.map(\.id))
            left = tasks.first { task in
                ids.contains(task.serviceID) && !task.status.state.isTerminal
                    && task.nodeID.map(down.contains) == false
            }
            return left == nil
        }
        if let left { throw Failure("a task of \(left.serviceName) has not stopped, so nothing was restored") }
    }
}
