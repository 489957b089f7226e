import APIClient
import Compose
import Model
import Platform
import Stacks

/// Shows what `stack deploy` would do.
enum StackPlan: Command {
    static let syntax = Syntax(
        path: ["stack", "plan"], summary: "Show what 'stack deploy' would change, without changing anything",
        positionals: [StackFileArguments.stackName],
        options: StackFileArguments.options + [
            ProjectFiles.option, StackFileArguments.bundleOption, StackDeployment.unsupportedOption,
            .flag("prune", "Also remove services that the files no longer have"),
        ],
        notes: ["Settings that a cluster does not support are listed with the service and the line of the file."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await StackFileArguments.withDefinition(arguments, session) {
            try await StackDeployment($0.release(prunes: arguments.flag("prune")), files: $1, arguments).plan(
                in: session)
        }
    }
}
