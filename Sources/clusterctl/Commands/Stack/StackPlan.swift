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
            ProjectFiles.updateOption, VolumeRenewal.option,
        ],
        notes: ["Settings that a cluster does not support are listed with the service and the line of the file."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await StackFileArguments.withDefinition(arguments, session) {
            var deployment = StackDeployment(try StackDeploy.release(of: $0, arguments), files: $1, arguments)
            deployment.buildsOnWorker = arguments.flag("bundle")
            deployment.renewal = VolumeRenewal(arguments, session)
            try await deployment.plan(in: session)
        }
    }
}
