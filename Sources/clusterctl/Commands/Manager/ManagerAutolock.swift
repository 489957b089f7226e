import APIClient
import HTTP
import Model

/// Shows or changes whether managers must be unlocked after a restart.
enum ManagerAutolock: Command {
    static let syntax = Syntax(
        path: ["manager", "autolock"],
        summary: "Show or change whether managers must be unlocked after a restart",
        positionals: [.init("STATE", "on or off. Without it, the current state is shown", .optional)],
        options: [.flag("quiet", short: "q", "Print only the key")],
        notes: [
            "With autolock, managers encrypt their keys on disk with an unlock key, which this command prints. After a restart, "
                + "a manager rejoins the cluster only after 'clusterctl unlock'."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let state = try await state(session)
        switch arguments.positionals.first {
        case nil: session.console.line(state.isLocking ? "on" : "off")
        case "on":
            let key =
                try await state.isLocking ? ManagerUnlockKey.load(session) : ManagerUnlockKey.create(by: state, session)
            session.console.line(arguments.flag("quiet") ? key : ManagerUnlockKey.explain(key))
        case "off":
            if state.isLocking {
                try await session.engine.call(
                    .post, ["swarm", "update"], query: [("version", "\(state.version.index)")],
                    json: state.spec(isLocking: false))
            }
            if !arguments.flag("quiet") {
                session.console.line("Autolock is off. Managers start without being unlocked.")
            }
        case let other?: throw arguments.usage("STATE must be on or off, not '\(other)'")
        }
    }

    static func state(_ session: Session) async throws -> ClusterState {
        try await session.engine.fetch(ClusterState.self, ["swarm"])
    }

    /// Members of `GET /swarm` that are needed here; the rest of the specification goes back as it came.
    struct ClusterState: Decodable, Sendable {
        var version: ObjectVersion
        var spec: JSONValue

        var isLocking: Bool {
            if case .bool(true)? = spec["EncryptionConfig"]?["AutoLockManagers"] { true } else { false }
        }

        func spec(isLocking: Bool) -> JSONValue {
            spec.setting("EncryptionConfig", .object(["AutoLockManagers": .bool(isLocking)]))
        }

        enum CodingKeys: String, CodingKey {
            case version = "Version"
            case spec = "Spec"
        }
    }
}
