import Engine
import Model
import Platform

/// Loads the dump of a database after a restore.
extension Worker {
    private enum LoadLimits {
        /// How long a load waits for its server. After that it runs anyway, and its command decides.
        static let readiness: Duration = .seconds(120)
        static let poll: Duration = .milliseconds(100)
        /// PostgreSQL opens its port shortly before it accepts connections.
        static let afterListening: Duration = .seconds(2)
    }

    /// Runs the command once. A failed run may have loaded a part of the dump, so a second one could add the same rows again.
    func load(with command: String, in task: ClusterTask) async throws {
        do {
            try await awaitServer(in: task.containerID)
            try await run(
                ContainerHook(["/bin/sh", "-c", command]), Label.backupLoad.name, in: task, atMost: DumpLoad.timeLimit)
        } catch let error as EngineError where error.code == .notFound {
            throw EngineError(.notFound, "\(Label.backupLoad) was interrupted: \(error)")
        }
    }

    /// Waits until the container passes its health check, and listens on a port if its image exposes one.
    ///
    /// The images of databases first start a temporary server, which may pass the check, but accepts only local connections.
    private func awaitServer(in id: String) async throws {
        let needsPort = try await !engine.record(id).exposedPorts.isEmpty
        try await loop.time.poll(every: LoadLimits.poll, within: LoadLimits.readiness) {
            guard try await engine.record(id).isAlive else { return true }
            if needsPort, await engine.openPorts(of: id, withLoopback: false).isEmpty { return false }
            return await engine.health(of: id, besides: nil) != .starting
        }
        if needsPort { try await loop.time.pause(for: LoadLimits.afterListening) }
    }
}
