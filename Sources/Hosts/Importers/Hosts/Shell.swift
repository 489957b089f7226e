import APIClient
import Glibc
import Platform
import SSH

/// Runs scripts as root, on this machine or over ssh. Names and paths reach a script as its arguments.
enum Shell: Sendable {
    case local(EventLoop)
    case remote(SSHLogin)

    /// The time limit of a script, which may copy a large volume.
    private static let longestRun = Duration.seconds(7 * 86_400)

    var isLocal: Bool { if case .local = self { true } else { false } }

    /// Runs a script that must succeed, and returns its output.
    ///
    /// - Parameter purpose: completes "cannot ..." in the error.
    @discardableResult
    func run(_ purpose: String, _ script: String, _ arguments: [String]) async throws -> [UInt8] {
        let output: ChildProcess.Output
        switch self {
        case .local(let loop):
            guard geteuid() == 0 else { throw Failure("cannot \(purpose) without root", hint: "Use sudo.") }
            output = try await ChildProcess.run(
                .init("sh", ["-ec", script, "sh"] + arguments), timeout: Self.longestRun, loop: loop)
        case .remote(let login):
            output = try await login.run("set -e\n" + script, arguments, timeout: Self.longestRun)
        }
        guard output.status.isSuccess else {
            let reason = output.stderrText.lines.prefix(4).joined(separator: "\n")
            throw Failure("cannot \(purpose): \(reason.isEmpty ? "\(output.status)" : reason)")
        }
        return output.stdout
    }

    /// Runs a script that must succeed, and returns the numbers that it prints.
    func numbers(_ purpose: String, _ script: String, _ arguments: [String]) async throws -> [Int64] {
        String(decoding: try await run(purpose, script, arguments), as: UTF8.self).lines.compactMap {
            $0.words.first.flatMap { Int64($0) }
        }
    }

    /// Starts a script whose standard input and output are the returned stream. The user sees its errors.
    func start(_ script: String, _ arguments: [String]) async throws -> (child: ChildProcess, stream: SocketStream) {
        let words = ["-ec", script, "sh"] + arguments
        switch self {
        case .local(let loop):
            var command = ChildProcess.Command("sh", words)
            command.descriptors[STDERR_FILENO] = STDERR_FILENO
            return try ChildProcess.spawnConnected(command, loop: loop)
        case .remote(let login): return try await login.start(["sh"] + words, errors: STDERR_FILENO)
        }
    }
}
