package import APIClient
import HTTP
package import Platform

/// A session on a host, in which commands run as root. `SSHClient` opens it.
package struct SSHLogin: Sendable {
    /// The way from the user of the login to root.
    enum Privilege: Sendable {
        case root
        case sudo
        /// `sudo` reads the password from the first line of standard input.
        case password(String)
    }

    /// The status with which `ssh` reports an error of its own.
    private static let connectionLost = ExitStatus.exited(255)
    private static let firstLine = SocketStream.greeting + "\n"
    /// Runs the command `$1` with a terminal, which is none of its inputs or outputs. That of `ssh -t` would change their bytes.
    private static let withTerminal =
        #"exec 3<&0 4>&1 5>&2; SHELL=/bin/sh exec script -qec "$1 <&3 >&4 2>&5" /dev/null </dev/null >/dev/null"#
    /// sshd allows ten sessions on a connection.
    private static let apiConnections = 4

    package let host: SSHHost
    let connection: SharedConnection
    let privilege: Privilege
    let loop: EventLoop
    /// Whether `sudo` runs only on a terminal (`requiretty`).
    var needsTerminal = false

    /// Whether the user of the login is not root.
    package var usesSudo: Bool { if case .root = privilege { false } else { true } }

    /// Runs a script with `sh`. Other users of the host can see the script and its arguments, so secrets belong in `input`.
    ///
    /// - Parameter arguments: `$1` and so on.
    /// - Throws: `Failure` if the connection is lost or the time is over, but not for the status of the script.
    package func run(
        _ script: String, _ arguments: [String] = [], input: [UInt8] = [], timeout: Duration = .seconds(120)
    ) async throws -> ChildProcess.Output {
        var output: ChildProcess.Output
        do {
            output = try await ChildProcess.run(
                command(script, arguments), input: passwordLine + input, timeout: timeout, loop: loop)
        } catch let error as SystemError {
            throw Failure("\(host): a command did not finish: \(error.reason)", isOutcomeUnknown: true)
        }
        guard output.status != Self.connectionLost else {
            throw Failure(
                "the connection to \(host) was lost. \(output.stderrText.lastLines)".trimmed,
                exitStatus: Failure.Exit.unreachable, isOutcomeUnknown: true)
        }
        output.stdout.removeFirst(output.stdout.firstRange(of: Self.firstLine.utf8)?.upperBound ?? 0)
        return output
    }

    /// Runs a script that must succeed, and returns its output.
    ///
    /// - Parameter purpose: completes "cannot ..." in the error.
    @discardableResult
    package func perform(
        _ purpose: String, _ script: String, _ arguments: [String] = [], input: [UInt8] = [],
        timeout: Duration = .seconds(120)
    ) async throws -> String {
        let output = try await run("set -e\n" + script, arguments, input: input, timeout: timeout)
        guard output.status.isSuccess else {
            let reason = output.stderrText.lastLines
            throw Failure("\(host): cannot \(purpose): \(reason.isEmpty ? "\(output.status)" : reason)")
        }
        return output.stdoutText
    }

    /// Starts a program whose standard input and output are the returned stream.
    ///
    /// - Parameter errors: the descriptor for its error output; nil discards it.
    package func start(_ words: [String], errors: Int32? = nil) async throws -> (
        child: ChildProcess, stream: SocketStream
    ) {
        let started = try SSHHost.start(command(#"exec "$@""#, words), errors: errors, loop: loop)
        if !passwordLine.isEmpty { try await started.stream.write(passwordLine) }
        await started.stream.skip(through: Self.firstLine)
        return started
    }

    /// A client of a daemon on the host.
    ///
    /// - Parameters:
    ///   - daemon: its name, for messages.
    ///   - dial: a command that connects its standard input and output to the daemon; by default to `clusterd`.
    package func engine(of daemon: String = "clusterd", through dial: [String]? = nil) -> EngineClient {
        var limits = HTTPClientLimits()
        limits.connections = Self.apiConnections
        let client = HTTPClient(host: "localhost", name: "\(host)", loop: loop, limits: limits) {
            try await start(dial ?? host.dialCommand).stream
        }
        return EngineClient(
            peer: "\(host)", headers: [:], transport: { try await client.send($0) },
            unreachable: { error, method in
                Failure(
                    "\(host): \(daemon) does not respond", hint: "Run 'systemctl status \(daemon)' on that host.",
                    exitStatus: Failure.Exit.unreachable,
                    isOutcomeUnknown: method != .get && (error as? HTTPError)?.isUnsent != true)
            })
    }

    /// Ends the session.
    package func close() { connection.close() }

    private var passwordLine: [UInt8] {
        if case .password(let password) = privilege { Array((password + "\n").utf8) } else { [] }
    }

    private func command(_ script: String, _ arguments: [String]) -> ChildProcess.Command {
        let sudo: [String] =
            switch privilege {
            case .root: []
            case .sudo: ["sudo", "-n", "--"]
            // Without -k, a remembered password would leave the first line to the script.
            case .password: ["sudo", "-S", "-k", "-p", "", "--"]
            }
        let surroundings = "export LC_ALL=C PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin\n"
        var words = sudo + ["sh", "-c", "echo \(SocketStream.greeting)\n" + surroundings + script, "sh"] + arguments
        if needsTerminal {
            words = ["sh", "-c", Self.withTerminal, "sh", words.map(\.quotedForShell).joined(separator: " ")]
        }
        return host.command(words, options: connection.options)
    }
}
