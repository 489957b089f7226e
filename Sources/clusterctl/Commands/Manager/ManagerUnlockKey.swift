import APIClient
import HTTP
import Model

/// Prints or rotates the unlock key.
enum ManagerUnlockKey: Command {
    static let syntax = Syntax(
        path: ["manager", "unlock-key"], summary: "Print the key that unlocks managers after a restart",
        options: [
            .flag("rotate", "Create a new key. Managers that are down still need the old one for their next start"),
            .flag("quiet", short: "q", "Print only the key"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        if arguments.flag("rotate") {
            let state = try await ManagerAutolock.state(session)
            guard state.isLocking else { throw off }
            try await session.engine.call(
                .post, ["swarm", "update"],
                query: [("version", "\(state.version.index)"), ("rotateManagerUnlockKey", "true")], json: state.spec)
        }
        let key = try await load(session)
        guard !key.isEmpty else { throw off }
        session.console.line(arguments.flag("quiet") ? key : explain(key))
    }

    private static let off = Failure(
        "there is no unlock key because autolock is off", hint: "Run 'clusterctl manager autolock on' to turn it on.")

    static func load(_ session: Session) async throws -> String {
        try await session.engine.fetch(SwarmUnlockKey.self, ["swarm", "unlockkey"]).unlockKey
    }

    static func explain(_ key: String) -> String {
        "To unlock a manager after a restart, run 'clusterctl unlock' on it and enter this key:\n\n    \(key)\n\n"
            + "Store it in a password manager. Without it, a manager cannot be restarted."
    }
}
