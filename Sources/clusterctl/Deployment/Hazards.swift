import APIClient
import Model
import Platform

/// The effects of a change that need a user's agreement. See `ReleaseSpec.hazards`.
enum Hazards {
    /// Begins their lines in a plan. The dashboard looks for it.
    static let mark: String = "!! "
    static let option: Syntax.Option = .flag(
        "yes", short: "y", "Agree to the changes that a plan marks with !!, such as a weaker protection of a route")
    /// The option of the commands that change one service.
    static let serviceOption: Syntax.Option = .flag("yes", short: "y", "Do not ask if a database gets a second server")

    /// Asks at a terminal, unless `--yes` is given. The caller has printed the hazards.
    ///
    /// - Throws: `Failure` if the user does not agree, or if nobody can be asked.
    static func confirm(_ hazards: [String], _ arguments: Arguments, _ session: Session) async throws {
        guard let first = hazards.first, !arguments.flag("yes") else { return }
        guard session.input.isTerminal else {
            throw Failure("nothing was deployed, because \(first). To agree, \(remedy(for: arguments))")
        }
        try await arguments.confirm("Continue?", in: session)
    }

    /// Asks before a database gets a second server.
    ///
    /// - Parameter former: nil for a new service.
    static func confirm(_ spec: ServiceSpec, after former: ServiceSpec?, _ arguments: Arguments, _ session: Session)
        async throws
    {
        guard !arguments.flag("yes"), let hazard = SeparateDatabases.hazard(of: spec, after: former) else { return }
        if session.input.isTerminal { session.console.line(mark + Terminal.harmless(hazard)) }
        try await confirm([Terminal.harmless(hazard)], arguments, session)
    }

    private static func remedy(for arguments: Arguments) -> String {
        if arguments.flag("hook") { return "push with 'git push -o yes'" }
        guard arguments.value("reason") == "follow" else { return "add --yes" }
        return "run 'clusterctl git deploy --yes' for this commit in a clone"
    }
}
