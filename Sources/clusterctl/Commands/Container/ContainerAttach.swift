import APIClient
import DockerAPI
import HTTP
import Platform

/// Attaches the terminal to a container's program.
enum ContainerAttach: Command {
    static let syntax = Syntax(
        path: ["attach"], summary: "Attach to the main process of a running container or task",
        positionals: [.init("CONTAINER", "Container name or ID, or a task such as web.1")],
        options: [
            .value("detach-keys", "KEYS", "Keys that detach from the terminal (default ctrl-p,ctrl-q)"),
            .flag("no-stdin", "Do not attach standard input"),
            .flag("no-sig-proxy", "Do not forward signals to the process"),
        ],
        notes: ["The exit status is that of the process, or 0 if you detach."])
    static let endsAsProgram = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let keys = try DetachKeys.option(arguments.value("detach-keys"))
        let details = try await session.engine.fetch(
            JSONValue.self, ["containers", arguments.positionals[0], "json"])
        let id = details["Id"]?.text ?? arguments.positionals[0]
        guard details["State"]?["Running"] == .bool(true) else {
            throw Failure("the container is not running", hint: "Start it with 'clusterctl container start'.")
        }
        guard details["State"]?["Paused"] != .bool(true) else {
            throw Failure("the container is paused", hint: "Resume it with 'clusterctl container unpause'.")
        }
        let hasTerminal = details["Config"]?["Tty"] == .bool(true)
        let reads = details["Config"]?["OpenStdin"] == .bool(true) && !arguments.flag("no-stdin")
        let program = AttachedProgram(session: session, id: id, hasTerminal: hasTerminal, keys: keys)
        let status = try await program.join(reads: reads, passesSignals: !arguments.flag("no-sig-proxy"))
        if status != 0 { throw ProgramExit(status: status) }
    }
}
