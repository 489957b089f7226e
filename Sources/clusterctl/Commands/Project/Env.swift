import APIClient
import Stacks

/// Lists or changes the variables of the current directory's stack. Unlike `stack env`, it deploys a change at once.
enum Env: Command {
    static let syntax = Syntax(
        path: ["env"], summary: "List or change the variables of this directory's stack",
        positionals: [
            .init("ACTION", "set, unset, get or ls (default ls)", .optional), StackEnv.syntax.positionals[2],
        ],
        options: [ProjectStack.option] + StackEnv.syntax.options.filter { $0.name != "apply" },
        notes: [
            "The cluster stores the variables. Compose files read them as ${NAME}, and they take precedence over .env.",
            "set and unset deploy the change at once, without reading the files in this directory. If that fails, the previous values are restored.",
        ],
        examples: [
            .init("clusterctl env set MODE=fast", "Set a variable, and replace the tasks that use it"),
            .init("clusterctl env set DEBUG=1 --service web", "Give web a variable that the files do not mention"),
            .init("clusterctl env set --secret --as-variable DB_PASSWORD < password.txt", "Set a secret"),
        ])

    static func run(_ given: Arguments, in session: Session) async throws {
        let action = given.positionals.first.map { CommandAliases.verbs[$0] ?? $0 } ?? "ls"
        let stack = try ProjectStack.name(given)
        var change = given
        change.positionals = [action, stack] + given.positionals.dropFirst()
        // Before the first deployment, there is nothing to apply a change to.
        if ["set", "unset", "rm"].contains(action), !given.flag("no-release"), !given.flag("previews"),
            try await !session.engine.releases(of: stack).isEmpty
        {
            change.values["apply"] = ["true"]
        }
        try await StackEnv.run(change, in: session)
    }
}
