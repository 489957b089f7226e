import APIClient

/// Removes containers that do not run.
enum ContainerPrune: Command {
    static let syntax = Syntax(
        path: ["container", "prune"], summary: "Remove all containers on this node that are not running",
        options: Pruning.options)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        try await Pruning.confirm("Remove all containers that are not running?", arguments, session)
        let (removed, bytes) = try await Pruning.run("containers", removed: "ContainersDeleted", arguments, session)
        Pruning.show(removed, "containers", to: session)
        session.console.line("Total reclaimed space: \(ByteSize.decimal(bytes))")
    }
}
