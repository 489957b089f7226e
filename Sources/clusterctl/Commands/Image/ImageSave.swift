import APIClient
import HTTP

/// Writes images to a tar archive.
enum ImageSave: Command {
    static let syntax = Syntax(
        path: ["image", "save"],
        summary: "Write images of this node to a tar archive, for 'image load' or 'docker load'",
        positionals: [.init("IMAGE", "Image name or ID", .many)],
        options: [.value("output", short: "o", "FILE", "File to write (default standard output)")],
        examples: [.init("clusterctl image save web:1 | docker load", "Copy an image to Docker")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let output = try ArchiveOutput(arguments.value("output"), session.console)
        let response = try await session.engine.open(
            .get, ["images", "get"], query: arguments.positionals.map { ("names", $0) })
        try await output.write(response.body)
    }
}
