/// Removes volumes that no container uses.
enum VolumePrune: Command {
    static let syntax = Syntax(
        path: ["volume", "prune"], summary: "Remove anonymous volumes on this node that no container uses",
        options: Pruning.options + [
            .flag("all", short: "a", "Also remove named volumes, and the anonymous volumes of stacks")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let kind = arguments.flag("all") ? "volumes" : "anonymous volumes"
        try await Pruning.confirm("Remove all \(kind) that no container uses?", arguments, session)
        let (removed, bytes) = try await Pruning.run(
            "volumes", removed: "VolumesDeleted", arguments, session,
            filters: arguments.flag("all") ? ["all": ["true"]] : [:])
        Pruning.show(removed, "volumes", to: session)
        session.console.line("Total reclaimed space: \(ByteSize.decimal(bytes))")
    }
}
