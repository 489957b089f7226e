import APIClient
import Model
import Platform

/// The effects of a release that need a user's agreement. See `ReleaseSpec.hazards`.
enum Hazards {
    /// Begins their lines in a plan. The dashboard looks for it.
    static let mark = "!! "
    static let option = Syntax.Option.flag(
        "yes", short: "y",
        "Do not ask if a route's protection gets weaker, a port opens beside one, data gets an older version, or a database gets "
            + "a second server")
    /// The option of the commands that change one service.
    static let serviceOption = Syntax.Option.flag("yes", short: "y", "Do not ask if a database gets a second server")

    /// Asks the person at a terminal. Scripts and pushes go on.
    static func confirm(_ hazards: [String], _ arguments: Arguments, _ session: Session) async throws {
        guard !hazards.isEmpty, session.input.isTerminal, session.console.isInteractive else { return }
        try await arguments.confirm("Continue?", in: session)
    }

    /// Asks the person at a terminal before a database gets a second server. Scripts get the managers' warning.
    ///
    /// - Parameter former: nil for a new service.
    static func confirm(_ spec: ServiceSpec, after former: ServiceSpec?, _ arguments: Arguments, _ session: Session)
        async throws
    {
        guard let hazard = SeparateDatabases.hazard(of: spec, after: former), session.input.isTerminal,
            session.console.isInteractive, !arguments.flag("yes")
        else { return }
        session.console.line(mark + Terminal.harmless(hazard))
        try await confirm([hazard], arguments, session)
    }
}
