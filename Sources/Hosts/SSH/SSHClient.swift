import APIClient
import Glibc
package import Platform
import Synchronization

/// Logs in to hosts with the user's `ssh`, and finds out how to become root there.
package final class SSHClient: Sendable {
    /// Reads a password from the user; nil if they give none.
    package typealias PasswordPrompt = @Sendable (_ question: String) async -> String?

    private static let passwordAttempts = 3

    let loop: EventLoop
    private let prompt: PasswordPrompt?
    /// Lets one host at a time use the terminal.
    private let terminal = NameLocks()
    /// The last password that `sudo` accepted. It is tried on the next host first.
    private let password = Mutex<String?>(nil)

    /// - Parameter prompt: nil if nobody can answer questions, also those of `ssh`.
    package init(loop: EventLoop, prompt: PasswordPrompt?) {
        self.loop = loop
        self.prompt = prompt
    }

    /// A client that asks its questions on this process's terminal, if it has one.
    package static func standard() throws -> SSHClient {
        let prompt: PasswordPrompt = { question in
            try? await runOnThread(named: "password") { Terminal.readSecret(question) }
        }
        return SSHClient(loop: try EventLoop(name: "ssh"), prompt: isatty(STDIN_FILENO) == 1 ? prompt : nil)
    }

    /// Logs in to a host. Calls may run side by side; their questions are asked one after the other.
    ///
    /// - Throws: `Failure` that names the host and says what to do.
    package func logIn(to host: SSHHost) async throws -> SSHLogin {
        let connection = try await connect(to: host)
        let plain = { SSHLogin(host: host, connection: connection, privilege: $0, loop: self.loop) }
        let identity = try await plain(.root).run("id -u; command -v sudo").stdoutText.trimmed.lines
        if identity.first == "0" { return plain(.root) }
        guard identity.count > 1 else {
            throw Failure(
                "\(host): the user is not root, and sudo is missing", hint: "Log in as root, or install sudo.")
        }
        if try await plain(.sudo).run("true").status.isSuccess { return plain(.sudo) }
        let needsTerminal =
            try await plain(.root).run("sudo -n true").stderrText.cut(bytes: "must have a tty").after != nil
        let login = {
            SSHLogin(host: host, connection: connection, privilege: $0, loop: self.loop, needsTerminal: needsTerminal)
        }
        if needsTerminal, try await login(.sudo).run("true").status.isSuccess { return login(.sudo) }
        guard let prompt else {
            throw Failure(
                "\(host): sudo needs a password, or does not allow this user",
                hint: "Run the command on a terminal, log in as root, or allow the user sudo without a password.")
        }
        return try await withTerminal {
            if let known = password.withLock({ $0 }), try await login(.password(known)).run("true").status.isSuccess {
                return login(.password(known))
            }
            var reason = "no password was given"
            for _ in 1...Self.passwordAttempts {
                guard let typed = await prompt("Password for sudo on \(host) (also tried on the other hosts): ") else {
                    break
                }
                let attempt = try await login(.password(typed)).run("true")
                if attempt.status.isSuccess {
                    password.withLock { $0 = typed }
                    return login(.password(typed))
                }
                reason = attempt.stderrText.lastLines
            }
            throw Failure("\(host): cannot become root: \(reason)")
        }
    }

    private func withTerminal<Value>(_ body: () async throws -> Value) async rethrows -> Value {
        await terminal.enter("terminal")
        defer { terminal.leave("terminal") }
        return try await body()
    }

    private func connect(to host: SSHHost) async throws -> SharedConnection {
        do {
            do {
                return try await SharedConnection(to: host, mayAsk: false, loop: loop)
            } catch let refusal as SharedConnection.Refusal where refusal.needsUser && prompt != nil {
                return try await withTerminal {
                    try await SharedConnection(to: host, mayAsk: true, loop: loop)
                }
            }
        } catch let refusal as SharedConnection.Refusal {
            let words = host.command([]).arguments.filter { $0 != "-T" && $0 != "--" }
            throw Failure(
                "cannot log in to \(host): \(refusal.reason)",
                hint: "Check that 'ssh \(words.joined(separator: " "))' works.", exitStatus: Failure.Exit.unreachable)
        }
    }
}
