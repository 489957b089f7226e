import Compose

/// Prints merged Compose files.
enum StackConfig: Command {
    static let syntax = Syntax(
        path: ["stack", "config"], summary: "Print Compose files merged into one, with variables replaced",
        options: StackFileArguments.options,
        notes: ["The output can be deployed like any Compose file. Values from env files are included, even passwords."]
    )

    static func run(_ arguments: Arguments, in session: Session) async throws {
        // For ${COMPOSE_PROJECT_NAME}. Standard input has no default name.
        let name = try? StackFileArguments.defaultName(arguments).name
        let (project, _) = try StackFileArguments.project(arguments, name: name)
        session.console.warn(of: Notice.summary(of: project.notices))
        session.console.write(project.text)
    }
}
