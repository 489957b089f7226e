import APIClient
import Glibc
import Platform

/// A daemon that is reached through the user's `ssh`: `ssh://[USER@]HOST[:PORT][/SOCKET]`.
///
/// Each connection is one run of `ssh`, so the user's keys, agent, known hosts and configuration apply.
struct SSHHost: Sendable, Equatable {
    static let scheme = "ssh://"

    /// The arguments of `ssh`.
    let arguments: [String]

    /// - Parameter text: without the scheme.
    /// - Returns: nil for text that `ssh` or the remote shell could take for anything but a name.
    init?(_ text: Substring) {
        let (authority, path) = text.cut(byte: "/")
        let (first, second) = authority.cut(byte: "@")
        let (user, place) = second.map { (String?(String(first)), $0) } ?? (nil, first)
        let isBracketed = place.hasPrefix(bytes: "[")
        let (name, rest) = isBracketed ? place.dropFirst().cut(byte: "]") : place.cut(byte: ":")
        guard !isBracketed || rest == "" || rest?.hasPrefix(bytes: ":") == true else { return nil }
        let port = isBracketed ? rest.flatMap { $0.isEmpty ? nil : $0.dropFirst() } : rest
        guard Self.isPlain(name, besides: isBracketed ? ":" : ""), user.map({ Self.isPlain($0[...]) }) ?? true,
            port.map({ UInt16($0) ?? 0 > 0 && Self.isPlain($0) }) ?? true,
            path.map({ $0.isEmpty || Self.isPlain($0, besides: "/") }) ?? true
        else { return nil }
        let socket = path.flatMap { $0.isEmpty ? nil : ["--host", "unix:///\($0)"] } ?? []
        arguments =
            ["-T"] + (user.map { ["-l", $0] } ?? []) + (port.map { ["-p", String($0)] } ?? []) + [
                "--", String(name), "clusterctl",
            ]
            + socket + SystemDialStdio.syntax.path
    }

    private static func isPlain(_ word: Substring, besides marks: String = "") -> Bool {
        !word.isEmpty && !word.hasPrefix(bytes: "-")
            && word.utf8.allSatisfy { $0.isAlphanumeric || ("-._" + marks).utf8.contains($0) }
    }

    /// Starts `ssh`, which writes its own errors to standard error.
    func connect(loop: EventLoop) throws -> SocketStream {
        var command = ChildProcess.Command("ssh", arguments)
        command.descriptors[STDERR_FILENO] = STDERR_FILENO
        do { return try ChildProcess.spawnConnected(command, loop: loop).stream } catch let error as SystemError {
            throw Failure(
                "cannot run ssh: \(error.reason)", hint: "Install the package openssh-client.",
                exitStatus: Failure.Exit.unreachable)
        }
    }
}
