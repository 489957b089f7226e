import Agent
import Discovery
import Engine
import Platform

/// Gives health checks access to the containers of this node: it runs their commands, and finds the sandboxes of tasks.
struct NodeCheckRunner: CheckCommandRunner, TaskSandboxes {
    let containers: ContainerEngine

    func isRunning(task id: String) async -> Bool {
        (try? await containers.record(Worker.containerID(id)))?.isAlive == true
    }

    func target(_ host: String, inTask id: String) async throws -> SandboxTarget? {
        try await containers.ownAddress(host, of: Worker.containerID(id))
            .map { SandboxTarget(namespace: $0.namespace, address: $0.address) }
    }

    func run(
        _ command: [String], inContainer container: String, timeout: Duration, outputLimit: Int
    ) async throws -> CheckCommandOutput {
        let id = try await containers.find(container).id
        let result = try await containers.run(command, in: id, timeout: timeout, outputLimit: outputLimit)
        return CheckCommandOutput(exitCode: result.exitCode, output: result.output, isTimedOut: result.isTimedOut)
    }
}
