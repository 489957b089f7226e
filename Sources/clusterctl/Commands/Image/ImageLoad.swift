import APIClient
import HTTP
import Model

/// Loads images onto a node.
enum ImageLoad: Command {
    static let syntax = Syntax(
        path: ["image", "load"], summary: "Load images onto this node from a 'docker save' or OCI archive",
        options: [
            .required("input", short: "i", "FILE", "Tar archive, also compressed, or - for standard input"),
            .flag("quiet", short: "q", "Do not show progress"),
        ],
        examples: [.init("docker save web:1 | clusterctl image load -i -", "Copy an image from Docker to this node")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let upload = try Upload(path: arguments.value("input") ?? "-")
        let response = try await session.engine.open(
            .post, ["images", "load"], query: [("quiet", "1")], headers: ["Content-Type": "application/x-tar"],
            body: upload.body(progress: arguments.flag("quiet") ? nil : session.console))
        try await ProgressMessages.print(response, to: session.console)
    }
}
