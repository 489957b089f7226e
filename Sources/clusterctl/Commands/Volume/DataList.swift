import APIClient
import HTTP
import Model
import Platform

/// Lists the places in which services keep data.
enum DataList: Command {
    static let syntax = Syntax(
        path: ["data"], summary: "List where services keep data, and when it was last backed up",
        positionals: [.init("STACK", "Only the services of this stack", .optional)],
        notes: ["A container is listed if it has written more than 100 MB outside of its volumes and bind mounts."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let places = try await session.engine.fetch(
            [Fetched<DataPlace>].self, ["cluster", "data"], query: arguments.positionals.map { ("stack", $0) })
        let columns: KeyValuePairs = [
            "SERVICE": "Service", "PATH": "Path", "KIND": "Kind", "SOURCE": "Source", "NODE": "Node", "SIZE": "Size",
            "COPIES": "Copies", "LAST BACKUP": "LastBackup", "LAST DRILL": "LastDrill",
        ]
        let rows = places.map {
            Listing.Row(cells: cells(of: $0.value, at: session.now), object: $0.raw, id: $0.value.path)
        }
        try session.show(Listing(columns, rows: rows))
        session.console.warn(of: Set(places.compactMap(\.value.archive?.warning)).sorted())
    }

    private static func cells(of place: DataPlace, at now: Timestamp) -> [String] {
        let age = { (time: Timestamp) in "\(DurationText.human(now - time).firstLowercased) ago" }
        let drill = place.lastDrill.map { "\(place.drillResult?.rawValue ?? "") \(age($0))" }
        let archive = place.archive?.target.map { ", archived to \(Terminal.harmless($0))" } ?? ""
        let saved = place.lastBackup.map { age($0) + archive } ?? "never"
        let noDrill = place.archive?.state == .unknown ? "unknown" : "never"
        return [
            place.service, place.path, place.kind.rawValue, place.source ?? "", place.node ?? "",
            place.size.map(ByteSize.decimal) ?? "", place.copies.joined(separator: ", "),
            place.unsaved.map { "not saved: \(Terminal.harmless($0))" } ?? saved, drill ?? noDrill,
        ]
    }
}
