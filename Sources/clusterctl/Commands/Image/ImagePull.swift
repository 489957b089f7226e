import APIClient
import HTTP

/// Brings images from their registries to a node.
enum ImagePull: Command {
    static let syntax = Syntax(
        path: ["image", "pull"], summary: "Pull images from a registry onto this node",
        positionals: [.init("IMAGE", "Image name, such as nginx:1.27 or registry.example/web@sha256:...", .many)],
        options: [
            .value("platform", "PLATFORM", "Platform of the image, such as linux/arm64 (default: that of the node)"),
            .flag("quiet", short: "q", "Print only the names of the images"),
        ],
        notes: ["Uses the login of 'clusterctl login' or 'docker login'."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await session.forEach(arguments.positionals) { name in
            try await pull(
                name, platform: arguments.value("platform"), in: session,
                showingOn: arguments.flag("quiet") ? nil : session.console)
            if arguments.flag("quiet") { session.console.line(name) }
        }
    }

    /// Returns once the image is on the node.
    static func pull(_ name: String, platform: String?, in session: Session, showingOn console: Console?) async throws {
        let hasTag = name.contains("@") || name[(name.lastIndex(of: "/") ?? name.startIndex)...].contains(":")
        var query: [(String, String?)] = [("fromImage", hasTag ? name : name + ":latest")]
        if let platform { query.append(("platform", platform)) }
        let response = try await session.engine.open(
            .post, ["images", "create"], query: query,
            headers: try await RegistryLogins(session.environment).headers(for: name))
        try await TransferView.show(response, on: console)
    }
}
