import Discovery
import Engine
import Platform

/// Runs commands of health checks in containers of this node.
struct NodeCheckRunner: CheckCommandRunner {
    let containers: ContainerEngine

    func run(
        _ command: [String], inContainer container: String, timeout: Duration, outputLimit: Int
    ) async throws -> CheckCommandOutput {
        let id = try await containers.find(container).id
        let result = try await containers.run(command, in: id, timeout: timeout, outputLimit: outputLimit)
        return CheckCommandOutput(exitCode: result.exitCode, output: result.output, isTimedOut: result.isTimedOut)
    }
}
