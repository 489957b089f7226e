import Engine
import Model
import Platform

/// Commands that a service has run in its containers, as `docker compose` does it for containers on one machine.
extension Worker {
    /// Bytes of what a command says when it fails, for the task's status.
    private static let outputLimit = 300

    /// Loads the task's dump, if it has one. Then runs the commands of `PostStart`, one after the other, up to the first that fails.
    func prime(_ task: ClusterTask) {
        // Its answer comes as an event. It ends with the container, if not before.
        Task {
            var failure: String?
            do {
                if let command = task.data?.load { try await load(with: command, in: task) }
                for hook in task.spec.containerSpec?.postStart ?? [] {
                    try await run(hook, "post_start", in: task, atMost: nil)
                }
            } catch { failure = String(describing: error) }
            handle(.primed(failure), of: task.id)
        }
    }

    /// Runs the commands of `PreStop`, for as long as the grace period. The container is stopped whatever becomes of them.
    func prepareStop(of task: ClusterTask) async {
        guard let spec = task.spec.containerSpec, let hooks = spec.preStop else { return }
        let end = loop.time.monotonic + spec.stopGrace
        do {
            for hook in hooks {
                let rest = end - loop.time.monotonic
                guard rest > .zero else { break }
                try await run(hook, "pre_stop", in: task, atMost: rest)
            }
        } catch { log.warning("task stops all the same", ["task": task.id, "error": String(describing: error)]) }
    }

    /// Runs one command, and throws its output if it fails.
    func run(_ hook: ContainerHook, _ name: String, in task: ClusterTask, atMost limit: Duration?) async throws {
        var command = ExecSpecification(hook.command)
        command.user = hook.user
        command.workingDirectory = hook.directory
        command.environment = hook.environment ?? []
        command.isPrivileged = hook.isPrivileged ?? false
        let result = try await engine.run(
            command, in: task.containerID, timeout: limit, outputLimit: Self.outputLimit)
        guard result.exitCode != 0 else { return }
        let how = result.isTimedOut ? "took too long" : "exited with code \(result.exitCode)"
        let words = Terminal.harmless(String(decoding: result.output, as: UTF8.self)).trimmed
        throw EngineError(
            .runtime,
            "\(name): '\(hook.command.joined(separator: " ").prefix(100))' \(how)" + (words.isEmpty ? "" : ": \(words)")
        )
    }
}
