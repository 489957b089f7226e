import APIClient

/// The effects of a release that need a user's agreement. See `ReleaseSpec.hazards`.
enum Hazards {
    /// Begins their lines in a plan. The dashboard looks for it.
    static let mark = "!! "
    static let option = Syntax.Option.flag(
        "yes", short: "y",
        "Do not ask if a route loses its protection, a port opens beside one, or data gets an older version")

    /// Asks the person at a terminal. Scripts and pushes go on.
    static func confirm(_ hazards: [String], _ arguments: Arguments, _ session: Session) async throws {
        guard !hazards.isEmpty, session.input.isTerminal, session.console.isInteractive else { return }
        try await arguments.confirm("Go on?", in: session)
    }
}
