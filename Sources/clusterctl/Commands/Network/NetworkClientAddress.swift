import APIClient
import HTTP
import Model
import Platform

/// Shows or changes whether published ports keep the addresses of their clients on every node.
enum NetworkClientAddress: Command {
    static let syntax = Syntax(
        path: ["network", "client-address"],
        summary: "Show or change whether published ports keep the client's address",
        positionals: [.init("STATE", "on or off. Without it, the current state is shown", .optional)],
        notes: [
            "While it is off, a task sees a private address for clients that connect through another node. Open connections stay as they are."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let path = ["cluster", "network", "client-address"]
        let state: ClientAddressSetting
        switch arguments.positionals.first {
        case nil: state = try await session.engine.fetch(ClientAddressSetting.self, path)
        case let word? where word == "on" || word == "off":
            state = try await session.engine.fetch(
                ClientAddressSetting.self, path, method: .post, json: ClientAddressSetting(isOn: word == "on"))
        case let other?: throw arguments.usage("STATE must be on or off, not '\(other)'")
        }
        session.console.line(state.isOn ? "on" : "off")
    }
}
