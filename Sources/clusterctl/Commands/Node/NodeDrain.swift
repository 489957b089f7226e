import HTTP
import Model

/// Moves tasks away from nodes.
enum NodeDrain: Command {
    static let syntax = Syntax(
        path: ["node", "drain"], summary: "Move tasks away from nodes and schedule no new ones there",
        positionals: [.init("NODE", "Node name, ID or ID prefix; self is the node you are connected to", .many)],
        options: [
            .flag("wait", "Wait until the nodes run no tasks. On a terminal this is the default"),
            .flag(
                "stop-all",
                "Also stop the tasks whose volumes are on the node. They start there again after 'node activate'"),
            .flag("detach", short: "d", "Do not wait"),
            .value("timeout", "DURATION", "How long to wait (default 5m)"),
        ],
        notes: [
            "Tasks whose volumes are on the node keep running there. Waiting then ends with status 1 once the others have left.",
            "Containers that were started with 'clusterctl run' or by Docker clients stay on the node.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard !arguments.flag("wait") || !arguments.flag("detach") else {
            throw arguments.usage("--wait and --detach cannot be used together")
        }
        var drained: [Node] = []
        try await session.forEach(arguments.positionals) { name in
            let node = try await NodeUpdate.change(name, session) { spec in
                spec.availability = .drain
                var labels = spec.labels ?? [:]
                labels[VolumeLabel.stopsAll] = arguments.flag("stop-all") ? "true" : nil
                spec.labels = labels
            }
            session.console.line(node.displayName)
            drained.append(node)
        }
        if arguments.flag("wait") || session.console.isInteractive && !arguments.flag("detach") {
            try await DrainWait.run(drained, arguments, in: session)
        } else if !arguments.flag("stop-all") {
            await DrainWait.warnOfBoundTasks(on: drained, in: session)
        }
    }
}
