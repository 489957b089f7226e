import APIClient
import HTTP
import Model

/// Creates an image with one layer from a root file system.
enum ImageImport: Command {
    static let syntax = Syntax(
        path: ["image", "import"], summary: "Create an image on this node from a tar archive of a root file system",
        positionals: [
            .init("FILE", "Tar archive, or - for standard input"), .init("NAME[:TAG]", "Name of the image"),
        ],
        options: [
            .repeated("change", short: "c", "INSTRUCTION", "Dockerfile instruction to apply, such as 'CMD [\"sh\"]'"),
            .value("message", short: "m", "TEXT", "Comment for the history of the image"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let reference = try ImageReference(arguments.positionals[1])
        let upload = try Upload(path: arguments.positionals[0])
        var query: [(String, String?)] = [
            ("fromSrc", "-"), ("repo", reference.repository), ("tag", reference.tag),
        ]
        if let message = arguments.value("message") { query.append(("message", message)) }
        query += arguments.values("change").map { ("changes", $0) }
        let response = try await session.engine.open(
            .post, ["images", "create"], query: query, headers: ["Content-Type": "application/x-tar"],
            body: upload.body(progress: session.console))
        try await ProgressMessages.print(response, to: session.console)
    }
}
