import APIClient
import HTTP
import Model
import Platform

/// Removes users.
enum UserRemove: Command {
    static let syntax = Syntax(
        path: ["user", "rm"], summary: "Remove users, and end their sessions, streams and commands",
        positionals: [.init("NAME", "User name", .many)],
        notes: ["Tokens and client certificates that an administrator has created stay valid."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            let automations = await session.automations(ofToken: "user:" + name.lowercased())
            let user = try await session.engine.fetch(UserDetail.self, ["cluster", "users", name], method: .delete)
            session.console.line(name)
            session.console.warn(of: automations)
            guard user.name.contains(byte: "@") else { return }
            session.console.warn(of: [
                "\(name) can log in again while the provider and a rule admit the person. 'clusterctl user update --disable' prevents that"
            ])
        }
    }
}
