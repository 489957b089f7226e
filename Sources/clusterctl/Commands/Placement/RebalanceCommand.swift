import APIClient
import HTTP
import Model
import Platform

/// Moves tasks off overloaded nodes, and evens out the load.
enum RebalanceCommand: Command {
    static let syntax = Syntax(
        path: ["rebalance"], summary: "Move tasks to balance the load across nodes",
        options: [
            .flag("yes", short: "y", "Do not ask before tasks are moved"),
            .value(
                "auto", "on|off", "Whether tasks move automatically (on in new clusters)"),
            .flag("stop", "Do not start any more moves"),
            .flag("detach", short: "d", "Do not wait until all tasks are moved"),
        ],
        notes: [
            "Tasks are moved one at a time: a new task starts on the other node, and the old one stops when the new one is healthy. "
                + "Tasks that keep data in a volume of their node stay, and so do services with the label martlet.placement.rebalance=false.",
            "With --auto on, tasks leave a node that is overloaded or has a condition, and replicas that share a node are spread. "
                + "These moves follow the update order of their service.",
        ],
        examples: [
            .init("clusterctl rebalance", "Show what would move, and ask for confirmation"),
            .init("clusterctl rebalance --auto on", "Let the cluster move tasks automatically"),
        ])

    private static let path = ["cluster", "rebalance"]
    private static let interval: Duration = .milliseconds(500)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        if let word = try arguments.choice("auto", of: ["on", "off"]) {
            try await session.engine.call(.post, path, json: RebalanceRequest(isAutomatic: word == "on"))
            return session.console.line("automatic rebalancing is \(word)")
        }
        if arguments.flag("stop") {
            try await session.engine.call(.delete, path)
            return session.console.line("no more tasks will be moved")
        }
        let moves = try await session.engine.fetch([TaskMove].self, path + ["plan"])
        let nodes = try await session.engine.nodeNames()
        if moves.isEmpty, case .table = session.format {
            return session.console.warn("No move would clearly improve anything.")
        }
        try session.show(listing(moves, nodes: nodes))
        guard !moves.isEmpty else { return }
        try await confirm(moves.count, arguments, session)
        try await session.engine.call(.post, path, json: RebalanceRequest(moves: moves))
        guard !arguments.flag("detach") else { return }
        try await follow(session, nodes: nodes)
    }

    static func listing(_ moves: [TaskMove], nodes: [String: String]) -> Listing {
        Listing(
            ["TASK": "TaskName", "FROM": "From", "TO": "To", "REASON": "Reason"],
            rows: moves.map { move in
                let (from, to) = (nodes[move.from] ?? move.from, nodes[move.to] ?? move.to)
                return .init(
                    cells: [move.taskName, from, to, move.reason],
                    object: .object([
                        "TaskID": .string(move.taskID), "TaskName": .string(move.taskName), "From": .string(from),
                        "To": .string(to), "Reason": .string(move.reason),
                    ]), id: move.taskID)
            })
    }

    private static func confirm(_ count: Int, _ arguments: Arguments, _ session: Session) async throws {
        guard !arguments.flag("yes") else { return }
        guard session.input.isTerminal else {
            throw Failure("no task was moved", hint: "Use --yes to move them without confirmation.")
        }
        guard try await session.agrees(to: "Move \(count == 1 ? "this task" : "these \(count) tasks")?") else {
            throw Failure("no task was moved")
        }
    }

    /// Prints each move as it ends.
    private static func follow(_ session: Session, nodes: [String: String]) async throws {
        let progress = session.console.progress()
        var shown = 0
        try await session.wait(every: interval) {
            let moves = try await session.engine.fetch(Rebalance.self, path).moves
            while shown < moves.count, moves[shown].isOver {
                progress?.clear()
                session.console.line(line(moves[shown], nodes: nodes))
                shown += 1
            }
            guard shown < moves.count else {
                let failed = moves.count { $0.state == .failed }
                guard failed > 0 else { return true }
                throw Failure("\(failed) of \(moves.count) tasks were not moved")
            }
            progress?.show(["moving \(moves[shown].taskName) (\(shown + 1) of \(moves.count))"])
            return false
        } onTransientError: {
        }
    }

    static func line(_ move: TaskMove, nodes: [String: String]) -> String {
        guard move.state == .failed else { return "\(move.taskName) moved to \(nodes[move.to] ?? move.to)" }
        return "\(move.taskName) stays on \(nodes[move.from] ?? move.from): \(move.message ?? "")"
    }
}
