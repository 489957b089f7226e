import APIClient
import HTTP
import Model
import Platform

/// Lists the backups of the cluster, or of volumes.
enum BackupList: Command {
    static let hint =
        "'clusterctl backup ls' lists the backups, and 'clusterctl backup ls --backup ID' the data in one."

    static let syntax = Syntax(
        path: ["backup", "ls"], summary: "List the backups of the cluster, or those of a volume, a service or a stack",
        positionals: [.init("VOLUME", BackupArguments.volume, .optional)],
        options: BackupArguments.scope + BackupArguments.target + [
            .value("backup", "ID", "List the volumes that this backup can restore"),
            .flag("quiet", short: "q", "Print only the IDs of the backups"),
        ],
        notes: [
            "A token that is limited by labels sees only the backups of its volumes.",
            "With --target, the node reads the list from that target. It needs no cluster, so you can choose a backup for 'backup recover'.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (name, backupID) = (arguments.positionals.first, arguments.value("backup"))
        let scope = try BackupScope(arguments)
        if let target = try BackupArguments.target(from: arguments) {
            guard target.url != nil, name == nil, backupID == nil, scope.title == nil else {
                throw arguments.usage("give --target with its credentials, and no volume, stack, service or backup")
            }
            return try await list(target, arguments, in: session)
        }
        if name == nil, backupID == nil, scope.title == nil {
            do { return try await listCluster(arguments, in: session) } catch let error as EngineError
                where error.status == 403
            {}
        }
        let rows = try await session.volumeBackups(named: name, in: backupID, of: scope).map { row in
            let backup = row.value
            let cells = [
                backup.backupID, "\(Timestamp(seconds: backup.createdAt.seconds))",
                Terminal.harmless(backup.displayName),
                backup.hostname,
                backup.volume.size.map(ByteSize.decimal) ?? "", backup.method.rawValue, String(backup.id.prefix(8)),
            ]
            return Listing.Row(cells: cells, object: row.raw, id: backup.backupID)
        }
        if rows.isEmpty, let subject = name.map({ "the volume \($0)" }) ?? scope.title {
            throw Failure(
                (backupID.map { "the backup \($0) has no data" } ?? "there is no backup") + " of \(subject)", hint: hint
            )
        }
        let columns: KeyValuePairs = [
            "BACKUP": "BackupID", "CREATED": "CreatedAt", "VOLUME": "Volume", "NODE": "Hostname", "SIZE": "Size",
            "METHOD": "Method", "SNAPSHOT": "ID",
        ]
        try show(Listing(columns, rows: rows), arguments, in: session)
    }

    private static func listCluster(_ arguments: Arguments, in session: Session) async throws {
        let listing = try await session.backups()
        let archives = arguments.flag("quiet") ? [] : listing.archives ?? []
        guard listing.settings != nil else {
            try ArchiveListing.show(archives, in: session)
            throw Failure("backups are not set up. Run 'clusterctl backup configure'")
        }
        let rows = try listing.backups.map { backup in
            let status =
                backup.phase != .done
                ? backup.phase.rawValue : backup.damage?.rawValue ?? (backup.isComplete ? "ok" : "incomplete")
            let counts = backup.phase == .done ? ["\(backup.volumes)", ByteSize.decimal(backup.size)] : ["", ""]
            let notes = [backup.pin.map { "pinned as \($0)" }, backup.only.map { "only \($0)" }].compactMap(\.self)
            return Listing.Row(
                cells: [backup.id, "\(Timestamp(seconds: backup.createdAt.seconds))", status] + counts
                    + [Terminal.harmless(notes.joined(separator: ", "))],
                object: try HTTPJSON.decode(JSONValue.self, from: JSON.encode(backup)), id: backup.id)
        }
        let columns: KeyValuePairs = [
            "BACKUP": "ID", "CREATED": "CreatedAt", "STATUS": "Status", "VOLUMES": "Volumes", "SIZE": "Size",
            "NOTE": "Only",
        ]
        try show(Listing(columns, rows: rows), arguments, in: session)
        if !arguments.flag("quiet") { try await BackupDrill.list(after: listing, in: session) }
        try ArchiveListing.show(archives, in: session)
        if !arguments.flag("quiet") { session.console.warn(of: listing.warnings) }
    }

    private static func list(_ target: BackupTarget, _ arguments: Arguments, in session: Session) async throws {
        let passphrase = try BackupArguments.passphrase(from: arguments, in: session, isNeeded: true, isNew: false)
        let request = RecoveryRequest(target, passphrase: passphrase ?? "")
        let backups = try await session.showing("opening the target") {
            try await session.engine.fetch(
                [Fetched<StoredBackup>].self, ["swarm", "backups"], method: .post, json: request)
        }
        let rows = backups.map { row in
            let backup = row.value
            let notes = [backup.only.map { "only \($0)" }, backup.isComplete == false ? "incomplete" : nil].compactMap(
                \.self)
            let cells = [backup.id, "\(Timestamp(seconds: backup.time.seconds))", notes.joined(separator: ", ")]
            return Listing.Row(cells: cells.map { Terminal.harmless($0) }, object: row.raw, id: backup.id)
        }
        try show(Listing(["BACKUP": "ID", "SAVED": "Time", "NOTE": "Only"], rows: rows), arguments, in: session)
    }

    private static func show(_ listing: Listing, _ arguments: Arguments, in session: Session) throws {
        if arguments.flag("quiet") { session.console.write(listing.ids) } else { try session.show(listing) }
    }
}
