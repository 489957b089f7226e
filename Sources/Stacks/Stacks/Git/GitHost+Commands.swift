import APIClient
import Model
import Platform

/// The commands that the leader runs for stacks by itself.
extension GitHost {
    /// The exit status of a deployment that has failed because a node or the leader was away (`EX_TEMPFAIL`).
    package static let interruptedStatus: Int32 = 75
    private static let problemBytes = 600
    /// The end of the output in which the error is looked for.
    private static let outputBytes = 32 << 10

    /// Removes a preview with its volumes.
    func remove(preview: String) async throws {
        if let problem = try await run(["stack", "rm", "--", preview], for: preview, as: .daemon) {
            throw Failure(problem)
        }
    }

    /// Runs `clusterctl` for a stack.
    ///
    /// - Returns: the end of its output if it has failed.
    /// - Throws: `Failure` if it was interrupted, so that another attempt may succeed.
    func run(_ arguments: [String], for stack: String, as caller: Caller, upstream: StackSettings.Upstream? = nil)
        async throws
        -> String?
    {
        var end: [UInt8] = []
        let status = try await runChild(Self.clusterctl(arguments), for: stack, as: caller, upstream: upstream) {
            end = (end + $0).suffix(Self.outputBytes)
        }
        guard status != .exited(0) else { return nil }
        let text = String(decoding: end, as: UTF8.self)
        // An error begins with its cause, and a log may follow.
        let error = text.cut(bytes: "clusterctl: ").after.map { $0.utf8.prefix(Self.problemBytes) }
        let reason = String(decoding: error.map(Array.init) ?? end.suffix(Self.problemBytes), as: UTF8.self).trimmed
            .split(byte: "\n").joined(separator: ". ")
        guard status != .exited(Self.interruptedStatus) else { throw Failure(reason) }
        return reason
    }
}
