import APIClient
import HTTP
import Model
import Platform

/// Creates, lists, restores and removes the snapshots of a volume.
enum VolumeSnapshots: Command {
    static let syntax = Syntax(
        path: ["volume", "snapshot"], summary: "Manage the snapshots of a volume of the driver martlet",
        positionals: [
            .init("ACTION", "create, ls, restore or rm"), .init("VOLUME", "Volume name"),
            .init("SNAPSHOT", "Snapshot name or ID", .optional),
        ],
        options: [OperationWait.nodeOption, .flag("yes", short: "y", "Restore without confirmation")],
        notes: [
            "A snapshot does not pause the tasks. It is crash-consistent: it has the files as a power cut would leave them.",
            "restore stops the tasks of the volume, keeps the current state as a snapshot, and starts them again.",
        ], examples: [.init("clusterctl volume snapshot create shop_data before-import", "Save the current state")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (action, reference) = (arguments.positionals[0], arguments.positionals.dropFirst(2).first)
        let (path, query) = (["cluster", "volumes", arguments.positionals[1], "snapshots"], arguments.nodeQuery)
        switch (action, reference) {
        case ("create", _):
            let snapshot = try await session.engine.fetch(
                VolumeSnapshot.self, path, query: query, method: .post, json: SnapshotRequest(name: reference))
            session.console.line(snapshot.name ?? snapshot.id)
        case ("ls", nil):
            let rows = try await session.engine.fetch([Fetched<VolumeSnapshot>].self, path, query: query).map { row in
                let snapshot = row.value
                let cells = [
                    snapshot.id, snapshot.name ?? "", snapshot.kind.rawValue,
                    "\(Timestamp(seconds: snapshot.createdAt.seconds))",
                ]
                return Listing.Row(cells: cells, object: row.raw, id: snapshot.id)
            }
            try session.show(Listing(["ID": "ID", "NAME": "Name", "KIND": "Kind", "CREATED": "CreatedAt"], rows: rows))
        case ("rm", let reference?):
            try await session.engine.call(.delete, path + [reference], query: query)
            session.console.line(reference)
        case ("restore", let reference?):
            func send(_ more: [(String, String?)]) async throws -> [OperationSummary] {
                try await session.engine.fetch(
                    [OperationSummary].self, path + [reference, "restore"], query: query + more, method: .post)
            }
            for plan in try await send([("plan", "1")]) { session.console.line(plan.plan) }
            try await arguments.confirm("Restore the snapshot \(reference)?", in: session)
            try await OperationWait.run(try await send([]), in: session)
        case ("ls", _): throw arguments.usage("ls takes no snapshot")
        case ("rm", nil), ("restore", nil): throw arguments.usage("\(action) needs the name or ID of a snapshot")
        default: throw arguments.usage("ACTION must be create, ls, restore or rm, not '\(action)'")
        }
    }
}
