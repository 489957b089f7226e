import APIClient
import Compose
import Platform
import Stacks

/// Writes an installed application as a Compose project.
enum AppExport: Command {
    static let syntax = Syntax(
        path: ["app", "export"], summary: "Write an installed application as a Compose project, with its passwords",
        positionals: [
            .init("STACK", "Name of the stack"), .init("FOLDER", "A new or empty directory (default STACK)", .optional),
        ],
        notes: [
            "'clusterctl stack deploy STACK' in that directory takes the stack over. It then no longer follows its template, and compose.override.yaml replaces its override."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let application = try await Application(installedAs: arguments.positionals[0], session)
        let folder = arguments.positionals.last ?? application.name
        guard !Files.exists(folder) || (try? Files.list(folder))?.isEmpty == true else {
            throw Failure("\(folder) exists and is not an empty directory")
        }
        let images = try await session.engine.updatedImages(of: application.name).mapValues(\.updated)
        var files = application.project.files(with: images)
        if let override = application.settings.override, !override.isEmpty {
            files["compose.override.yaml"] = override.exported
        }
        try ProjectBundle(texts: files).write(to: folder)
        session.console.line(
            "\(folder)/compose.yaml is written. Keep .env and the secrets directory out of git: they contain the passwords"
        )
    }
}
