import APIClient
import HTTP

/// Adds a name to an image.
enum ImageTag: Command {
    static let syntax = Syntax(
        path: ["image", "tag"], summary: "Add a name to an image",
        positionals: [.init("IMAGE", "Image name or ID"), .init("NAME[:TAG]", "New name")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let reference = try ImageReference(arguments.positionals[1])
        try await session.engine.call(
            .post, ["images", arguments.positionals[0], "tag"],
            query: [("repo", reference.repository), ("tag", reference.tag)])
    }
}
