import APIClient
import Glibc
import Platform

/// One run of `ssh` whose connection later runs share (ControlMaster), so that a user answers its questions only once.
///
/// Its remote command reads standard input, so it also ends when this process is killed.
final class SharedConnection: Sendable {
    /// `ssh` could not log in.
    struct Refusal: Error {
        /// The last lines that `ssh` wrote.
        let reason: String

        /// Whether an answer of the user may help: a passphrase, a password, or trust in a new host key.
        var needsUser: Bool {
            ["Permission denied", "Host key verification failed"].contains { reason.cut(bytes: $0).after != nil }
        }
    }

    private let folder: String
    private let stream: SocketStream

    /// The options with which `ssh` uses this connection.
    var options: [String] {
        ["-S", folder + "/socket", "-o", "ControlMaster=no", "-o", "BatchMode=yes"] + SSHHost.commonOptions
    }

    /// - Parameter mayAsk: whether `ssh` may ask on the terminal.
    /// - Throws: `Refusal`.
    init(to host: SSHHost, mayAsk: Bool, loop: EventLoop) async throws {
        // $TMPDIR may be too long for the path of a socket.
        let folder = "/tmp/clusterctl-\(Identifier.random())"
        try checked(mkdir(folder, 0o700), "mkdir", folder)
        do {
            let errors = try Files.open(folder + "/errors", O_WRONLY | O_CREAT | O_APPEND, mode: 0o600)
            let options =
                ["-M", "-S", folder + "/socket", "-o", "ControlPersist=no"] + SSHHost.commonOptions
                + (mayAsk ? [] : ["-o", "BatchMode=yes"])
            let command = host.command(["sh", "-c", "echo \(SocketStream.greeting); exec cat"], options: options)
            let (child, stream) = try SSHHost.start(command, errors: errors.rawValue, loop: loop)
            guard await stream.skip(through: SocketStream.greeting) else {
                stream.close()
                _ = await child.wait()
                throw Refusal(reason: try Files.readText(folder + "/errors").lastLines)
            }
            self.stream = stream
            self.folder = folder
        } catch {
            try? removeTree(folder)
            throw error
        }
    }

    deinit { close() }

    func close() {
        stream.close()
        try? removeTree(folder)
    }
}

extension String {
    /// The end of a program's error output, which usually names the cause.
    var lastLines: String { lines.map { String($0).trimmed }.filter { !$0.isEmpty }.suffix(8).joined(separator: "\n") }
}
