import APIClient
import HTTP

/// Changes the limits of containers.
enum ContainerUpdate: Command {
    static let syntax = Syntax(
        path: ["container", "update"], summary: "Change limits and restart policy of containers",
        positionals: [.init("CONTAINER", "Container name, ID or ID prefix", .many)],
        options: ContainerOptions.limits + [
            .value("restart", "POLICY", "Restart policy: no, on-failure[:N], always or unless-stopped")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let request = try ContainerArguments.update(arguments)
        guard request != .object([:]) else { throw arguments.usage("give at least one option") }
        try await session.forEach(arguments.positionals) { name in
            let answer = try await session.engine.fetch(
                JSONValue.self, ["containers", name, "update"], method: .post, json: request)
            for warning in answer["Warnings"]?.array ?? [] { session.console.warn("warning: \(warning.plain)") }
            session.console.line(name)
        }
    }
}
