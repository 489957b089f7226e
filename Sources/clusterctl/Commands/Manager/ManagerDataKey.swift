import APIClient
import HTTP
import Model

/// Shows or rotates the key that encrypts the data of a manager.
enum ManagerDataKey: Command {
    static let syntax = Syntax(
        path: ["manager", "data-key"], summary: "Show or rotate the key that encrypts the data of this manager",
        positionals: [.init("ACTION", "show or rotate (default show)", .optional)],
        options: [
            .flag("detach", short: "d", "Do not wait until all data is encrypted with the new key"),
            .value("timeout", "DURATION", "How long to wait (default 5m)"),
        ],
        notes: [
            "Each manager has its own key. A rotation encrypts its log, snapshots and database again while it keeps running, and then "
                + "deletes the old key. The key itself is never shown, only its number."
        ])

    private static let interval: Duration = .milliseconds(200)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        switch arguments.positionals.first ?? "show" {
        case "show": try show(try await status(session), session)
        case "rotate":
            var status = try await session.engine.fetch(
                DataKeyStatus.self, ["swarm", "data-key", "rotate"], method: .post)
            if !arguments.flag("detach") { status = try await wait(arguments, in: session) }
            try show(status, session)
        case let other: throw arguments.usage("ACTION must be show or rotate, not '\(other)'")
        }
    }

    private static func status(_ session: Session) async throws -> DataKeyStatus {
        try await session.engine.fetch(DataKeyStatus.self, ["swarm", "data-key"])
    }

    private static func wait(_ arguments: Arguments, in session: Session) async throws -> DataKeyStatus {
        let timeout = Duration.nanoseconds(try arguments.nanoseconds("timeout") ?? 300_000_000_000)
        var last: DataKeyStatus?
        let isComplete = try await session.wait(every: interval, within: timeout) {
            last = try await status(session)
            return last?.former.isEmpty == true
        }
        if isComplete, let last { return last }
        throw Failure(
            "the new key is in use, but some data is still encrypted with the old one",
            hint: "The rotation continues. Run 'clusterctl manager data-key' to check whether it is complete.")
    }

    private static func show(_ status: DataKeyStatus, _ session: Session) throws {
        let former = status.former.map { "\($0)" }.joined(separator: ", ")
        session.console.line(
            "data key \(status.newest)" + (former.isEmpty ? "" : ", still in use: \(former)"))
    }
}
