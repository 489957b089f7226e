import APIClient
import HTTP

/// Removes volumes.
enum VolumeRemove: Command {
    static let syntax = Syntax(
        path: ["volume", "rm"], summary: "Remove volumes that no container uses",
        positionals: [.init("VOLUME", "Volume name", .many)],
        options: [
            .flag(
                "force", short: "f",
                "Ignore volumes that do not exist. Forget a CSI volume whose removal has failed, and leave its data"),
            .value("node", "NODE", "Remove them on another node of the cluster"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let query: [(String, String?)] = arguments.flag("force") ? [("force", "1")] : []
        try await session.forEach(arguments.positionals) { name in
            do {
                let path = arguments.value("node") == nil ? ["volumes", name] : ["cluster", "volumes", name]
                try await session.engine.call(.delete, path, query: query + arguments.nodeQuery)
            } catch let error as EngineError where arguments.flag("force") && error.status == 404 {}
            session.console.line(name)
        }
    }
}
