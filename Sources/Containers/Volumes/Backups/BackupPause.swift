import Engine
import Platform

/// Pauses the containers that write to volumes, for the last part of a backup or for several snapshots.
struct BackupPause: Sendable {
    /// A backup that would need a longer pause fails.
    static let limit: Duration = .seconds(60)

    let containers: ContainerEngine
    let host: VolumeHost
    let time: any TimeSource
    /// Admits one pause at a time, because the end of each resumes all containers in `file`.
    let turn: Gate

    /// Lists the paused containers. The next daemon resumes them if a crash has ended their guards too.
    private var file: String { host.runDirectory + "/backup-paused" }

    /// Runs `body` while no container can write to the volumes.
    func during<Value: Sendable>(
        volumes names: [String], _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let late = EngineError(
            .runtime,
            "the changed files took more than \(Int(Self.limit.seconds)) s, for which the tasks were paused. "
                + "Use the driver martlet, or the labels martlet.backup.command and martlet.backup.load")
        await turn.enter()
        defer { turn.leave() }
        let result: Result<Value, any Error>
        var guards: [PauseGuard] = []
        defer { for pauseGuard in guards { pauseGuard.dismiss() } }
        do {
            let ids = await writers(of: names).filter { $0.state != .paused }.map(\.id)
            try Files.write(file, Array(ids.joined(separator: "\n").utf8), mode: 0o600)
            for id in ids {
                guards.append(try await containers.guardPause(of: id))
                try await containers.pause(id)
            }
            let value = try await withTimeLimit(Self.limit, on: time, orThrow: late, body)
            if let other = await writers(of: names).first(where: { $0.state != .paused }) {
                throw EngineError(.conflict, "the container \(other.name) started or was resumed during the backup")
            }
            result = .success(value)
        } catch { result = .failure(error) }
        // Unstructured, because a cancelled backup must resume them too.
        await Task { await resume() }.value
        return try result.get()
    }

    /// Resumes the containers that a backup has paused.
    func resume() async {
        for id in ((try? Files.readText(file)) ?? "").words.map(String.init)
        where (try? await containers.record(id).state) == .paused {
            do { try await containers.unpause(id) } catch {
                Logger("backups").error("cannot resume a container", ["container": id, "error": "\(error)"])
            }
        }
        try? Files.unlink(file)
    }

    private func writers(of names: [String]) async -> [ContainerRecord] {
        await containers.list().filter { container in
            (container.isAlive || container.state == .starting)
                && container.specification.mounts.contains { mount in
                    !mount.isReadOnly && names.contains { $0 == mount.volumeName || mount.isWithin($0) }
                }
        }
    }
}
