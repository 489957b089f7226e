import APIClient
import HTTP
import Platform

/// Creates a container and does not start it.
enum ContainerCreate: Command {
    static let syntax = Syntax(
        path: ["container", "create"], summary: "Create a container on this node without starting it",
        positionals: [.init("IMAGE", "Container image")], options: ContainerOptions.all, trailing: "COMMAND ARG...",
        passesOn: true)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        session.console.line(try await create(arguments, in: session, isDetached: false))
    }

    /// Returns the container's ID.
    static func create(_ arguments: Arguments, in session: Session, isDetached: Bool) async throws -> String {
        let image = arguments.positionals[0]
        let request = try ContainerArguments.request(arguments, image: image, isDetached: isDetached)
        let file = arguments.value("cidfile")
        if let file, Files.exists(file) {
            throw Failure("\(file) already exists", hint: "Delete it if no other container was created with it.")
        }
        var query: [(String, String?)] = []
        if let name = arguments.value("name") { query.append(("name", name)) }
        if let platform = arguments.value("platform") { query.append(("platform", platform)) }
        let settled = query
        let answer = try await withImage(image, arguments, in: session) {
            try await session.engine.fetch(
                JSONValue.self, ["containers", "create"], query: settled, method: .post, json: request)
        }
        for warning in answer["Warnings"]?.array ?? [] { session.console.warn("warning: \(warning.plain)") }
        let id = answer["Id"]?.text ?? ""
        if let file { try Files.write(file, Array(id.utf8)) }
        return id
    }

    /// Calls the daemon, and pulls the image before that or when it turns out to be missing, as `--pull` says.
    private static func withImage(
        _ image: String, _ arguments: Arguments, in session: Session, _ create: () async throws -> JSONValue
    ) async throws -> JSONValue {
        let policy = try arguments.choice("pull", of: ["missing", "always", "never"]) ?? "missing"
        func pull() async throws {
            // The container's ID is all that goes to standard output.
            try await ImagePull.pull(
                image, platform: arguments.value("platform"), in: session, showingOn: session.console.besideResult)
        }
        if policy == "always" { try await pull() }
        do {
            return try await create()
        } catch let error as EngineError where error.isNotFound && error.message.lowercased().contains("image") {
            guard policy == "missing" else {
                throw Failure(
                    error.plainMessage, hint: "Run 'clusterctl image ls' to list the images of this node.")
            }
            session.console.warn("Unable to find image '\(image)' on this node, pulling it")
            try await pull()
            return try await create()
        }
    }
}
