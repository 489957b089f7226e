import APIClient
import HTTP
import Model

/// Moves a volume and its tasks to another node.
enum VolumeMove: Command {
    static let bandwidthOption = Syntax.Option.value(
        "bandwidth", "SIZE", "Bandwidth limit of a move, in bytes per second (default 100M)")

    static let syntax = Syntax(
        path: ["volume", "move"], summary: "Move a volume and its tasks to another node",
        positionals: [
            .init("VOLUME", "Volume name, or the path of a bind mount"),
            .init("NODE", "Destination node (default any suitable node)", .optional),
        ],
        options: [
            OperationWait.nodeOption, bandwidthOption,
            .value("driver", "DRIVER", "martlet converts VOLUME to a volume with snapshots and copies"),
            .repeated("opt", short: "o", "KEY=VALUE", "Option of that driver, such as copies=2"),
            .flag("plan", "Show what would move, and change nothing"), .flag("detach", short: "d", "Do not wait"),
            .flag("cancel", "Cancel a running move. The data stays where it was"),
        ],
        notes: [
            "The data is copied while the tasks run. They stop only for the last changes.",
            "Other volumes of these tasks, and other tasks of these volumes, move too.",
            "With --driver, NODE may be the volume's current node. Its tasks then stop for the whole copy.",
            "The move continues if this command is interrupted.",
        ], examples: [.init("clusterctl volume move shop_data host3", "Move a database to host3")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        if arguments.flag("cancel") { return try await cancel(name, in: session) }
        var request = OperationRequest(target: arguments.positionals.dropFirst().first)
        (request.bandwidth, request.isPlan) = (try arguments.bytes("bandwidth"), arguments.flag("plan"))
        request.options = try arguments.pairs("opt")
        if try arguments.choice("driver", of: [VolumeSettings.driver]) != nil {
            request.options = request.options ?? [:]
        } else if request.options != nil {
            throw arguments.usage("--opt needs --driver \(VolumeSettings.driver)")
        }
        let moves = try await session.engine.fetch(
            [OperationSummary].self, ["cluster", "volumes", name, "move"], query: arguments.nodeQuery, method: .post,
            json: request)
        for move in moves { session.console.line(move.plan) }
        if !arguments.flag("plan"), !arguments.flag("detach") { try await OperationWait.run(moves, in: session) }
    }

    private static func cancel(_ name: String, in session: Session) async throws {
        let moves = try await OperationWait.cancel("move", of: name, in: session)
        guard !moves.isEmpty else { throw Failure("the volume \(name) is not moving") }
        for move in moves { session.console.line("\(name) stays on \(move.source)") }
    }
}
