import APIClient
import HTTP

/// Brings an image of a node to its registry.
enum ImagePush: Command {
    static let syntax = Syntax(
        path: ["image", "push"], summary: "Push an image of this node to a registry",
        positionals: [.init("IMAGE", "Image name with its registry, such as registry.example/web:1", .many)],
        options: [.flag("quiet", short: "q", "Do not show progress")],
        notes: ["Uses the login of 'clusterctl login' or 'docker login'."],
        examples: [
            .init(
                "clusterctl image tag web:1 registry.example/web:1 && clusterctl image push registry.example/web:1",
                "Push a local image to a registry")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            let reference = try ImageReference(name)
            let response = try await session.engine.open(
                .post, ["images", reference.repository, "push"], query: [("tag", reference.tag)],
                headers: try await RegistryLogins(session.environment).headers(for: name))
            try await TransferView.show(response, on: arguments.flag("quiet") ? nil : session.console)
        }
    }
}
