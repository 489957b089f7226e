import Engine
import Model
import Platform

extension DrillCheckRequest {
    private static let outputBytes = 300

    /// Runs the command. One that cannot be started has failed too.
    func run(in containers: ContainerEngine) async throws -> Answer {
        do {
            let result = try await containers.run(
                ["/bin/sh", "-c", command], in: containerID, timeout: Self.timeLimit, outputLimit: Self.outputBytes)
            try Task.checkCancellation()
            guard result.exitCode != 0 else { return Answer(failure: nil) }
            let how = result.isTimedOut ? "took too long" : "exited with code \(result.exitCode)"
            let output = String(decoding: result.output, as: UTF8.self).words.joined(separator: " ")
            return Answer(failure: how + (output.isEmpty ? "" : ": \(output)"))
        } catch let error as EngineError {
            return Answer(failure: "cannot be started: \(error)")
        }
    }
}
