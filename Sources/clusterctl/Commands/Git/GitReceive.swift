import APIClient
import DockerAPI
import Platform

/// Passes a push over ssh on to the daemon.
enum GitReceive: Command {
    static let syntax = Syntax(
        path: ["git", "receive"], summary: "Receive a push over ssh, in place of git-receive-pack",
        positionals: [.init("STACK", "Name of the stack, as the path of the remote")],
        notes: [
            "Git runs this command on a manager. Set a repository up like this:",
            " git remote add martlet deploy@manager1:shop\n git config remote.martlet.receivepack 'clusterctl git receive'",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0].split(byte: "/").last.map(String.init) ?? ""
        // The raw stream has no frames, like that of a terminal.
        let stream = try await session.connect(["git", name, "stream"], hasTerminal: true)
        _ = try await stream.run(session.input, keys: .none, to: session.console)
    }
}
