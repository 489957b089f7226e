import APIClient

/// Removes what nothing on a node uses.
enum SystemPrune: Command {
    static let syntax = Syntax(
        path: ["system", "prune"],
        summary: "Remove stopped containers, unused networks and dangling images on this node",
        options: Pruning.options + [
            .flag("all", short: "a", "Remove all images that no container uses, not only dangling ones"),
            .flag("volumes", "Also remove anonymous volumes that no container uses"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var kinds = ["stopped containers", "writable layers of exited tasks", "unused networks"]
        if arguments.flag("volumes") { kinds.append("unused anonymous volumes") }
        kinds.append(arguments.flag("all") ? "unused images" : "dangling images")
        try await Pruning.confirm("Remove all \(kinds.joined(separator: ", "))?", arguments, session)
        var total: Int64 = 0
        var steps = [("containers", "ContainersDeleted", [String: [String]]()), ("networks", "NetworksDeleted", [:])]
        if arguments.flag("volumes") { steps.append(("volumes", "VolumesDeleted", [:])) }
        steps.append(("images", "ImagesDeleted", arguments.flag("all") ? ["dangling": ["false"]] : [:]))
        var failures: [String] = []
        for (path, member, filters) in steps {
            do {
                let (removed, bytes) = try await Pruning.run(
                    path, removed: member, arguments, session, filters: filters)
                Pruning.show(removed, path, to: session)
                total += bytes
            } catch let error as EngineError {
                // The others are tried all the same.
                failures.append("\(path): \(error.plainMessage)")
            }
        }
        session.console.line("Total reclaimed space: \(ByteSize.decimal(total))")
        if !failures.isEmpty { throw Failure(failures.joined(separator: "\n")) }
    }
}
