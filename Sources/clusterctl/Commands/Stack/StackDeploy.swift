import APIClient
import Compose
import HTTP
import Model
import Stacks

/// Creates a stack from Compose files, or brings it to what they say now.
enum StackDeploy: Command {
    static let syntax = Syntax(
        path: ["stack", "deploy"], summary: "Create a stack of services from Compose files, or update it",
        positionals: [StackFileArguments.stackName],
        options: StackFileArguments.options + [
            ProjectFiles.option, StackFileArguments.bundleOption, StackDeployment.unsupportedOption,
            .flag("prune", "Remove services that the files no longer have"),
            .flag("build", "Build all images that have a build section. By default, only missing images are built"),
            ProjectFiles.updateOption, VolumeRenewal.option, Hazards.option,
            .flag("with-registry-auth", "Accepted for compatibility with docker: your registry logins are always used"),
            .value(
                "resolve-image", "WHEN",
                "When to resolve an image tag to a digest: changed, if the file names another image, or always "
                    + "(default changed)"),
        ] + ConvergenceWait.options,
        notes: [
            "Only what differs from the cluster is changed. Run 'clusterctl stack plan' to see it first.",
            "Each deployment is a release, which the managers roll out. It continues if this command is interrupted.",
            "Services start in the order of 'depends_on', and wait for its conditions, also with --detach.",
            "Images are built on the node that you are connected to.",
        ],
        examples: [
            .init("clusterctl stack deploy shop", "Deploy the compose.yaml in the current directory as the stack shop"),
            .init(
                "clusterctl stack deploy -c compose.yaml -c production.yaml --prune shop",
                "Merge two files, and remove services that they no longer have"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await retrying(arguments) {
            try await StackFileArguments.withDefinition(arguments, session) { definition, files in
                try await deployment(of: definition, files: files, arguments, session).run(in: session)
            }
        }
    }

    /// Starts a deployment again if another one has changed the stack first.
    static func retrying(_ arguments: Arguments, _ deploy: () async throws -> Void) async throws {
        _ = try arguments.choice("resolve-image", of: ["changed", "always"])
        // Standard input can be read only once.
        let files = ["compose-file", "env-file", "bundle"].flatMap(arguments.values)
        guard !files.contains("-") else { return try await deploy() }
        try await Retry.whileOvertaken(deploy)
    }

    /// The deployment with the options of this command.
    static func deployment(
        of definition: StackDefinition, files: ProjectFiles.Choice, _ arguments: Arguments, _ session: Session
    ) async throws -> StackDeployment {
        var release = try release(of: definition, arguments)
        release.timeoutNanoseconds = try arguments.nanoseconds("timeout") ?? release.timeoutNanoseconds
        var deployment = StackDeployment(release, files: files, arguments)
        deployment.buildsAll = arguments.flag("build")
        deployment.buildsOnWorker = arguments.flag("bundle")
        if deployment.buildsOnWorker { deployment.logins = definition.logins }
        deployment.refreshesImages = arguments.value("resolve-image") == "always"
        deployment.renewal = VolumeRenewal(arguments, session)
        return deployment
    }

    /// The release with `--prune` and `--update-files`, which `stack plan` has too.
    static func release(of definition: StackDefinition, _ arguments: Arguments) throws -> ReleaseSpec {
        var release = definition.release(prunes: arguments.flag("prune"))
        for path in arguments.values(ProjectFiles.updateOption.name) {
            guard release.stack.relativeSources.values.contains(where: { $0.isNamed(by: path) }) else {
                throw arguments.invalid(ProjectFiles.updateOption.name, path, "a relative path that a service mounts")
            }
            release.stack.updatedPaths.append(path)
        }
        return release
    }
}
