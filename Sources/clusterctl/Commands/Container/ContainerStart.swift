import APIClient
import DockerAPI
import HTTP

/// Starts containers that were created or have ended.
enum ContainerStart: Command {
    static let syntax = Syntax(
        path: ["container", "start"], summary: "Start containers that are not running",
        positionals: [.init("CONTAINER", "Container name, ID or ID prefix", .many)],
        options: [
            .flag("attach", short: "a", "Show the output, and exit with the container's exit status"),
            .flag("interactive", short: "i", "Keep standard input open"),
            .value("detach-keys", "KEYS", "Keys that detach from the terminal (default ctrl-p,ctrl-q)"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let reads = arguments.flag("interactive")
        guard arguments.flag("attach") || reads else {
            return try await ContainerCall.run("start", arguments, in: session)
        }
        guard arguments.positionals.count == 1 else {
            throw arguments.usage("--attach and --interactive take one container")
        }
        let details = try await session.engine.fetch(
            JSONValue.self, ["containers", arguments.positionals[0], "json"])
        let program = AttachedProgram(
            session: session, id: details["Id"]?.text ?? "", hasTerminal: details["Config"]?["Tty"] == .bool(true),
            keys: try DetachKeys.option(arguments.value("detach-keys")))
        let status = try await program.run(
            reads: reads, streams: [], passesSignals: true,
            removesItself: details["HostConfig"]?["AutoRemove"] == .bool(true))
        if status != 0 { throw ProgramExit(status: status) }
    }
}
