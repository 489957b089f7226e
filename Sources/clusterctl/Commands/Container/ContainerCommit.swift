import APIClient
import HTTP

/// Makes an image of a container's files.
enum ContainerCommit: Command {
    static let syntax = Syntax(
        path: ["commit"], summary: "Create an image from the changes of a container",
        positionals: [
            .init("CONTAINER", "Name or ID of a container on this node"),
            .init("NAME[:TAG]", "Name of the image", .optional),
        ],
        options: [
            .value("author", short: "a", "NAME", "Author of the image"),
            .repeated("change", short: "c", "INSTRUCTION", "Dockerfile instruction to apply, such as 'CMD [\"sh\"]'"),
            .value("message", short: "m", "TEXT", "Comment for the history of the image"),
            .value("pause", short: "p", "true|false", "Pause the container during the commit (default true)"),
        ], notes: ["Volumes are not part of the image."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var query: [(String, String?)] = [("container", arguments.positionals[0])]
        if arguments.positionals.count > 1 {
            let reference = try ImageReference(arguments.positionals[1])
            query += [("repo", reference.repository), ("tag", reference.tag)]
        }
        if let author = arguments.value("author") { query.append(("author", author)) }
        if let message = arguments.value("message") { query.append(("comment", message)) }
        if let pause = try arguments.choice("pause", of: ["true", "false"]) { query.append(("pause", pause)) }
        query += arguments.values("change").map { ("changes", $0) }
        let made = try await session.engine.fetch(JSONValue.self, ["commit"], query: query, method: .post)
        session.console.line(made["Id"]?.text ?? "")
    }
}
