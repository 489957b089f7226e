import APIClient
import HTTP
import Model

/// Has the leader send a test to receivers.
enum AlertTest: Command {
    static let syntax = Syntax(
        path: ["alert", "test"], summary: "Send a test notification from the leader to receivers",
        positionals: [.init("RECEIVER", "Receiver name (default all)", .any)])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var names = arguments.positionals
        if names.isEmpty {
            names = try await session.engine.fetch([AlertReceiver].self, AlertReceivers.path).map(\.name)
        }
        guard !names.isEmpty else {
            throw Failure("there are no receivers", hint: "Add one with 'clusterctl alert receiver add'.")
        }
        try await session.forEach(names) { name in
            try await session.engine.call(.post, AlertReceivers.path + [name, "test"])
            session.console.line("\(name) has accepted the test")
        }
    }
}
