import Glibc
import Platform

/// Runs commands of checks in containers of this node.
public protocol CheckCommandRunner: Sendable {
    /// - Parameter container: its name, or the beginning of its ID.
    /// - Throws: where there is no such container that runs, or the command cannot be started.
    func run(
        _ command: [String], inContainer container: String, timeout: Duration, outputLimit: Int
    ) async throws -> CheckCommandOutput
}

/// The result of a check's command.
public struct CheckCommandOutput: Sendable {
    public var exitCode: Int32
    /// Errors included.
    public var output: [UInt8]
    /// Whether it was killed because it took too long.
    public var isTimedOut: Bool

    public init(exitCode: Int32, output: [UInt8], isTimedOut: Bool = false) {
        self.exitCode = exitCode
        self.output = output
        self.isTimedOut = isTimedOut
    }
}

/// Runs checks, each once.
///
/// Source for statuses and texts: Consul, agent/checks/check.go.
struct CheckRunner: Sendable {
    enum Limits {
        /// Checks that run at the same time; most of them have a thread.
        static let runs = 256
        static let timeout = Duration.seconds(10)
        static let commandTimeout = Duration.seconds(30)
    }

    let commands: any CheckCommandRunner
    let loop: EventLoop
    private let client: ProbeClient
    private let gate = Gate(width: Limits.runs)

    init(commands: any CheckCommandRunner, sandboxes: (any TaskSandboxes)? = nil, loop: EventLoop) {
        self.commands = commands
        client = ProbeClient(sandboxes: sandboxes)
        self.loop = loop
    }

    /// The present result of the check. Ends early if the task is cancelled.
    func run(_ check: CheckDefinition) async -> CheckResult {
        await gate.enter()
        defer { gate.leave() }
        do {
            return try await result(of: check)
        } catch {
            return CheckResult(
                status: .critical, output: CheckOutput.text(Array("\(error)".utf8), limit: CheckOutput.limit(of: check))
            )
        }
    }

    private func result(of check: CheckDefinition) async throws -> CheckResult {
        let timeout = check.timeout > .zero ? check.timeout : Limits.timeout
        switch check.kind {
        case .http: return try await HTTPProbe.run(check, client, timeout: timeout, time: loop.time)
        case .tcp: return try await TCPProbe.run(check, client, timeout: timeout)
        case .udp: return try await UDPProbe.run(check, client, timeout: timeout)
        case .grpc: return try await GRPCProbe.run(check, client, timeout: timeout)
        case .docker, .script: return try await command(check)
        case .ttl, .alias, .maintenance, nil:
            return CheckResult(status: .critical, output: "there is nothing to run for this check")
        }
    }

    private func command(_ check: CheckDefinition) async throws -> CheckResult {
        let timeout = check.timeout > .zero ? check.timeout : Limits.commandTimeout
        let limit = CheckOutput.limit(of: check)
        let result =
            check.kind == .docker
            ? try await commands.run(
                check.command, inContainer: check.container, timeout: timeout, outputLimit: limit)
            : try await script(check.command, timeout: timeout, limit: limit)
        let output = CheckOutput.text(result.output, limit: limit)
        if result.isTimedOut {
            let text = "Timed out (\(ConsulDuration(timeout).text)) running check"
            return CheckResult(status: .critical, output: output.isEmpty ? text : text + "\n\n" + output)
        }
        // As the plugins of Nagios say it.
        let status: CatalogCheck.Status =
            switch result.exitCode {
            case 0: .passing
            case 1: .warning
            default: .critical
            }
        return CheckResult(status: status, output: output)
    }

    /// On this machine, in a session of its own, so that nothing of it is left behind after a timeout.
    private func script(_ command: [String], timeout: Duration, limit: Int) async throws -> CheckCommandOutput {
        var child = ChildProcess.Command(command.first ?? "", Array(command.dropFirst()))
        child.isSessionLeader = true
        do {
            let result = try await ChildProcess.run(child, timeout: timeout, outputLimit: limit, loop: loop)
            return CheckCommandOutput(exitCode: result.status.code, output: result.stdout + result.stderr)
        } catch let error as SystemError where error.errno == ETIMEDOUT {
            return CheckCommandOutput(exitCode: -1, output: [], isTimedOut: true)
        }
    }
}
