/// Returns the stack of the current directory to an earlier release.
enum Rollback: Command {
    static let syntax = Syntax(
        path: ["rollback"], summary: "Return this directory's stack to an earlier release",
        positionals: [.init("RELEASE", "Number from 'clusterctl releases' (default the previous one)", .optional)],
        options: [ProjectStack.option] + StackRollback.syntax.options, notes: StackRollback.syntax.notes,
        examples: [
            .init("clusterctl rollback", "Undo the last deployment"),
            .init("clusterctl rollback 3 --plan", "Show what a rollback to release 3 would change"),
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        var arguments = given
        if let word = given.positionals.first {
            // Heroku writes v3.
            guard let number = word.wholeMatch(of: #/v?([1-9][0-9]{0,8})/#)?.1 else {
                throw given.usage(
                    "RELEASE must be a number, not '\(word)'. Use --stack to name a stack, "
                        + "or 'clusterctl service rollback SERVICE' for one service")
            }
            guard !given.flag("to") else { throw given.usage("give RELEASE or --to, not both") }
            arguments.values["to"] = [String(number)]
        }
        try await StackRollback.run(ProjectStack.arguments(arguments), in: session)
    }
}
