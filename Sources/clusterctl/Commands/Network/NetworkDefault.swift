import APIClient
import HTTP
import Model
import Platform

/// Shows or changes whether services without a network join the default one.
enum NetworkDefault: Command {
    static let syntax = Syntax(
        path: ["network", "default"], summary: "Show or change whether new services join the default network",
        positionals: [.init("STATE", "on or off. Without it, the current state is shown", .optional)],
        notes: [
            "It applies to an administrator's 'clusterctl service deploy' without --network. Existing services stay as they are."
        ])

    static let path = ["cluster", "network", "default"]

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let state: DefaultNetwork
        switch arguments.positionals.first {
        case nil: state = try await session.engine.fetch(DefaultNetwork.self, path)
        case let word? where word == "on" || word == "off":
            state = try await session.engine.fetch(
                DefaultNetwork.self, path, method: .post, json: DefaultNetwork(isOn: word == "on"))
        case let other?: throw arguments.usage("STATE must be on or off, not '\(other)'")
        }
        session.console.line(state.isOn ? "on" : "off")
    }
}
