import APIClient
import HTTP
import Model
import Platform

/// The archives that services keep of their own data, as a table below that of the backups.
enum ArchiveListing {
    static func show(_ archives: [ArchiveStatus], in session: Session) throws {
        guard case .table = session.format, !archives.isEmpty else { return }
        let text = { (time: Timestamp?) in time.map { "\(Timestamp(seconds: $0.seconds))" } ?? "" }
        let rows = try archives.map { archive in
            let drill = archive.drillResult.map { "\($0.rawValue) \(text(archive.lastDrill))" }
            let cells = [
                archive.service, archive.target ?? "", archive.state.rawValue, text(archive.since), text(archive.until),
                drill ?? (archive.state == .unknown ? "" : "never"), archive.problem ?? archive.drillError ?? "",
            ]
            return Listing.Row(
                cells: cells.map { Terminal.harmless($0) },
                object: try HTTPJSON.decode(JSONValue.self, from: JSON.encode(archive)), id: archive.service)
        }
        let columns: KeyValuePairs = [
            "SERVICE": "Service", "ARCHIVE": "Target", "STATUS": "State", "FROM": "Since", "UNTIL": "Until",
            "LAST DRILL": "LastDrill", "NOTE": "Problem",
        ]
        session.console.line("")
        try session.show(Listing(columns, rows: rows))
        session.console.warn(of: archives.compactMap(\.warning))
    }
}
