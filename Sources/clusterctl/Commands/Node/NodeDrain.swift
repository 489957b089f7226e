import APIClient
import HTTP
import Model
import Platform

/// Moves tasks away from nodes.
enum NodeDrain: Command {
    static let syntax = Syntax(
        path: ["node", "drain"], summary: "Move tasks away from nodes and schedule no new ones there",
        positionals: [.init("NODE", "Node name, ID or ID prefix; self is the node you are connected to", .many)],
        options: [
            .flag("wait", "Wait until the nodes run no tasks. On a terminal this is the default"),
            .flag(
                "stop-all",
                "Also stop the tasks that no other node can run. Those with volumes start again after 'node activate'"),
            .flag("move-volumes", "Move the volumes that keep tasks on the node to other nodes, with these tasks"),
            VolumeMove.bandwidthOption, .flag("plan", "Show what would move, and change nothing"),
            .flag("detach", short: "d", "Do not wait"),
            .value("timeout", "DURATION", "How long to wait (default 5m)"),
        ],
        notes: [
            "Tasks move in the update order and with the parallelism of their service. Those that depend on others stop first, and global services last.",
            "A task keeps running if its volumes are on the node, or if no other node can run it. The command then exits with status 1 once the other tasks have moved.",
            "Containers that were started with 'clusterctl run' or by Docker clients stay on the node.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard !arguments.flag("wait") || !arguments.flag("detach") else {
            throw arguments.usage("--wait and --detach cannot be used together")
        }
        let movesVolumes = arguments.flag("move-volumes")
        guard !movesVolumes || !arguments.flag("stop-all") else {
            throw arguments.usage("--move-volumes and --stop-all cannot be used together")
        }
        guard movesVolumes || arguments.value("bandwidth") == nil else {
            throw arguments.usage("--bandwidth needs --move-volumes")
        }
        if arguments.flag("plan"), !movesVolumes { return try await showPlan(arguments, in: session) }
        if movesVolumes {
            // Nothing is drained unless all volumes can go.
            let plans = try await moveVolumes(of: arguments.positionals, isPlan: true, arguments, in: session)
            if arguments.flag("plan") {
                return session.console.line(
                    plans.isEmpty ? "no volume would move" : plans.map(\.plan).joined(separator: "\n"))
            }
        }
        var drained: [Node] = []
        try await session.forEach(arguments.positionals) { name in
            let node = try await NodeUpdate.change(name, session) { spec in
                spec.availability = .drain
                var labels = spec.labels ?? [:]
                labels[Label.drainStopsAll.name] = arguments.flag("stop-all") ? "true" : nil
                spec.labels = labels
            }
            session.console.line(node.displayName)
            drained.append(node)
        }
        if movesVolumes {
            let moves = try await moveVolumes(of: drained.map(\.id), isPlan: false, arguments, in: session)
            for move in moves { session.console.line(move.plan) }
            if arguments.flag("detach") { return }
            try await OperationWait.run(moves, in: session)
        }
        if movesVolumes || arguments.flag("wait") || session.console.isInteractive && !arguments.flag("detach") {
            try await DrainWait.run(drained, arguments, in: session)
        } else if !arguments.flag("stop-all") {
            await DrainWait.warnOfStayingTasks(on: drained, in: session)
        }
    }

    private static func showPlan(_ arguments: Arguments, in session: Session) async throws {
        var query: [(String, String?)] = [("stop-all", "\(arguments.flag("stop-all"))")]
        for name in arguments.positionals { query.append(("node", try await NodeInspect.load(name, session).value.id)) }
        let outcome = try await session.engine.fetch(
            Fetched<CapacityReport.Outcome>.self, Capacity.path + ["drain"], query: query)
        guard case .table = session.format else { return try session.show([outcome.raw]) }
        session.console.write(
            Terminal.harmlessLines("Drain of \(outcome.value.name):\n" + Capacity.text(of: outcome.value)))
    }

    private static func moveVolumes(
        of nodes: [String], isPlan: Bool, _ arguments: Arguments, in session: Session
    ) async throws -> [OperationSummary] {
        var request = OperationRequest()
        (request.bandwidth, request.isPlan) = (try arguments.bytes("bandwidth"), isPlan)
        var moves: [OperationSummary] = []
        for name in nodes {
            let id = try await NodeInspect.load(name, session).value.id
            moves += try await session.engine.fetch(
                [OperationSummary].self, ["cluster", "nodes", id, "move-volumes"], method: .post, json: request)
        }
        return moves
    }
}
