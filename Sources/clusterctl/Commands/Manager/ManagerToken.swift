import APIClient
import HTTP
import Model

/// Prints or rotates join tokens.
enum ManagerToken: Command {
    static let syntax = Syntax(
        path: ["manager", "token"], summary: "Print the command that adds a worker or a manager to the cluster",
        positionals: [.init("ROLE", "Role of the new node: worker or manager")],
        options: [
            .flag("rotate", "Create a new token. The old one becomes invalid, existing nodes stay"),
            .flag("quiet", short: "q", "Print only the token"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard let role = NodeRole(rawValue: arguments.positionals[0]) else {
            throw arguments.usage("ROLE must be worker or manager, not '\(arguments.positionals[0])'")
        }
        if arguments.flag("rotate") {
            let swarm = try await session.engine.fetch(SwarmTokens.self, ["swarm"])
            try await session.engine.call(
                .post, ["swarm", "update"],
                query: [
                    ("version", "\(swarm.version.index)"),
                    ("rotateWorkerToken", role == .worker ? "true" : "false"),
                    ("rotateManagerToken", role == .manager ? "true" : "false"),
                ], json: swarm.spec)
        }
        let join = try await session.engine.joinInvitation()
        switch session.format {
        case .json, .template:
            try session.show([
                .object([
                    "Role": .string(role.rawValue), "Token": .string(join.token(role)),
                    "Address": .string(join.address),
                ])
            ])
        case .table where arguments.flag("quiet"): session.console.line(join.token(role))
        case .table:
            session.console.line("To add a \(role.rawValue), run this command on it:\n\n    \(join.command(role))")
            guard !join.outerAddresses.isEmpty else { return }
            session.console.line(
                "\nOn a host of another network, name these addresses instead: \(join.outerAddresses.joined(separator: " "))"
            )
        }
    }
}
