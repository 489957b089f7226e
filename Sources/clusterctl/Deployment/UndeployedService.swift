import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Prepares a service for `stack run` that only the Compose files have, usually because its profile is off.
enum UndeployedService {
    /// Builds the service's image, and creates the networks, secrets and configs that only it needs.
    ///
    /// - Parameter present: the services of the stack.
    /// - Returns: nil if the files do not have the service, or are those of another stack.
    static func prepare(_ key: String, beside present: [Service], _ arguments: Arguments, _ session: Session)
        async throws -> ServiceSpec?
    {
        var stack = try await StackFileArguments.definition(arguments, session).stack
        let names = present.byName
        let deployed = Set(stack.services.filter { names[$0.name] != nil }.map(\.key))
        guard let service = stack.services.first(where: { $0.key == key }), !deployed.isEmpty else { return nil }
        if let missing = Set(service.dependencies.keys).subtracting(deployed).subtracting(
            service.optionalDependencies ?? []
        ).min() {
            throw Failure(
                "\(key) depends on \(missing), which is not deployed",
                hint: "Deploy it first, with 'clusterctl stack deploy --profile'.")
        }
        session.console.warn(of: Notice.summary(of: stack.notices.filter { $0.subject == "service \(key)" }))
        let projectPaths = Set(stack.relativeSources.keys)
        // The other services decide where a path of the project is.
        let files = try await ProjectFiles(in: &stack, ProjectFiles.Choice(arguments, session), session)
        session.console.warn(of: stack.omissionWarnings)
        let sources = stack.buildSources(of: key)
        stack.services.removeAll { !sources.contains($0.key) }
        let state = try await StackState.load(session.engine)
        let built = try await StackBuilds.run(stack, state, all: arguments.flag("build"), session)
        if let build = service.build, built.isDisjoint(with: build.names) {
            session.console.warn(of: [
                "\(build.image) was built earlier, perhaps from other sources. --build builds it again"
            ])
        }
        stack.services.removeAll { $0.key != key }
        // Other services of its profile may have secrets and configs of their own.
        let container = stack.services[0].spec.taskTemplate.containerSpec
        let used: [FileReference] = (container?.secrets ?? []) + (container?.configs ?? [])
        stack.files.removeAll { file in !used.contains { $0.name == file.spec.name } }
        try await keepAtProject(&stack, paths: projectPaths, beside: present, session)
        try await files.send(for: &stack, session)
        await StackFolders.create(for: stack, session)
        let rollout = StackRollout(ReleaseSpec(stack, prunes: false), session.engine, clock: SystemTime()) { _ in }
        return try await rollout.createObjects(of: StackChanges(stack, from: state), in: state).findingFiles(
            of: stack.services[0].spec)
    }

    /// Keeps the only service on this node if it mounts a path of the project here. On another node, its output would be in another folder.
    private static func keepAtProject(
        _ stack: inout Stack, paths projectPaths: Set<String>, beside present: [Service], _ session: Session
    ) async throws {
        let paths = { (spec: ServiceSpec) in (spec.taskTemplate.containerSpec?.mounts ?? []).compactMap(\.source) }
        // The managers know where the folders of deployed services are.
        let own = Set(paths(stack.services[0].spec)).subtracting(present.map(\.spec).flatMap(paths))
        guard !session.endpoint.isRemote, let path = own.intersection(projectPaths).min(),
            let node = try await session.engine.fetch(JSONValue.self, ["info"])["Swarm"]?["NodeID"]?.text
        else { return }
        session.console.line("The command runs on this node, which has \(path). '--files send' lets it run on others")
        var placement = stack.services[0].spec.taskTemplate.placement ?? Placement()
        placement.constraints = (placement.constraints ?? []) + ["node.id==\(node)"]
        stack.services[0].spec.taskTemplate.placement = placement
    }
}
