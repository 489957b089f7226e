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
        let key: String
        if arguments.flag("rotate") {
            let state = try await ManagerAutolock.state(session)
            guard state.isLocking else { throw off }
            key = try await create(by: state, session)
        } else {
            key = try await load(session)
        }
        guard !key.isEmpty else { throw off }
        session.console.line(arguments.flag("quiet") ? key : explain(key))
    }

    private static let off = Failure(
        "there is no unlock key because autolock is off", hint: "Run 'clusterctl manager autolock on' to turn it on.")

    static func load(_ session: Session) async throws -> String {
        try await session.engine.fetch(SwarmUnlockKey.self, ["swarm", "unlockkey"]).unlockKey
    }

    /// Turns autolock on with a new key, or replaces the key, and returns it. The key is chosen here, because managers may already have
    /// sealed their files with it when their answer is lost.
    static func create(by state: ManagerAutolock.ClusterState, _ session: Session) async throws -> String {
        let offered = UnlockKey.random().text
        do {
            try await session.engine.call(
                .post, ["swarm", "update"],
                query: [("version", "\(state.version.index)"), ("rotateManagerUnlockKey", "true")],
                json: state.spec(isLocking: true), headers: [UnlockKey.field: offered])
            return offered
        } catch {
            if (error as? EngineError)?.status ?? 500 >= 500 {
                session.console.warn(
                    "Managers may already be locked with this new key:\n\n    \(offered)\n\n"
                        + "Keep it, and any previous key, until 'clusterctl manager unlock-key' succeeds.")
            }
            throw error
        }
    }

    static func explain(_ key: String) -> String {
        "To unlock a manager after a restart, run 'clusterctl unlock' on it and enter this key:\n\n    \(key)\n\n"
            + "Store it in a password manager. Without it, a manager cannot be restarted."
    }
}
