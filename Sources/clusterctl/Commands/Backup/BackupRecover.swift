import APIClient
import HTTP
import Model
import Platform

/// Restores a whole cluster from its backups.
enum BackupRecover: Command {
    private static let interval: Duration = .milliseconds(500)

    static let syntax = Syntax(
        path: ["backup", "recover"],
        summary: "Restore a whole cluster from its backups, on a node that is in no cluster",
        options: BackupArguments.target + [
            BackupArguments.backup,
            .flag("same-hosts", "Restore each volume only on a node with its original host name"),
            BackupRestore.asIsOption,
            .value(
                "advertise-addr", "IP[:PORT]",
                "Address at which other nodes reach this one (default: the only address of this host)"),
            .value("data-path-addr", "IP", "Address for overlay network traffic (default: the advertised address)"),
        ],
        notes: [
            "This node becomes the only manager, and gets all volumes whose tasks it can run. Tasks start when their volumes are restored.",
            "Data that has survived on its host is kept, unless you give --backup.",
            "It lists every volume and bind mount as restored, kept, waiting, excluded, missing or damaged. It fails if one is missing or damaged.",
            "The restored cluster makes no backups until you run 'clusterctl backup configure --enable'.",
        ],
        examples: [
            .init(
                "clusterctl backup recover --target s3:https://s3.example.com/shop --credentials s3.env",
                "Recover from S3. Prompts for the passphrase")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        guard let target = try BackupArguments.target(from: arguments), target.url != nil else {
            throw arguments.usage("give --target")
        }
        var request = RecoveryRequest(
            target,
            passphrase: try BackupArguments.passphrase(from: arguments, in: session, isNeeded: true, isNew: false) ?? ""
        )
        (request.backupID, request.restoresToSameHosts) = (arguments.value("backup"), arguments.flag("same-hosts"))
        (request.advertiseAddress, request.dataPathAddress) = (
            arguments.value("advertise-addr"), arguments.value("data-path-addr")
        )
        request.startsAsIs = arguments.flag("as-is") ? true : nil
        let answer = try await session.showing("fetching the state and the images") { [request] in
            try await session.engine.fetch(RestoreAnswer.self, ["swarm", "recover"], method: .post, json: request)
        }
        let join = try await session.engine.joinInvitation()
        session.console.line(
            """
            Cluster \(answer.clusterID) restored to its state of \(Timestamp(seconds: answer.takenAt.seconds)). This node is its only manager.
            Add workers and managers with these commands:

                \(join.command(.worker))
                \(join.command(.manager))

            """)
        let listing = try await waitForVolumes(in: session)
        let places = listing.places ?? []
        if !places.isEmpty { try show(places, in: session) }
        session.console.warn(of: listing.warnings)
        try LoadWait.report(listing.loads ?? [], in: session)
        if listing.backups.last(where: { $0.phase == .done })?.damage == .damaged {
            throw Failure("the backup is corrupt. Everything except the parts above is restored")
        }
        let lost = places.filter { [.missing, .damaged].contains($0.state) }.map(\.name)
        guard lost.isEmpty else {
            throw Failure(
                Terminal.harmless("the cluster runs, but this data is not restored: \(lost.joined(separator: ", "))"),
                hint: "'clusterctl status' shows the tasks that wait for it, and what you can do.")
        }
    }

    /// Lists the places. The table is not cut to the width of the terminal, because a note may have a command.
    private static func show(_ places: [RecoveredPlace], in session: Session) throws {
        let rows = try places.map { place in
            Listing.Row(
                cells: [place.name, place.hostname, place.state.rawValue, place.note ?? ""].map {
                    Terminal.harmless($0)
                },
                object: try HTTPJSON.decode(JSONValue.self, from: JSON.encode(place)), id: place.name)
        }
        let columns: KeyValuePairs = ["DATA": "Name", "FROM": "Hostname", "STATUS": "State", "NOTE": "Note"]
        session.console.write(try Listing(columns, rows: rows).text(.table))
    }

    /// Returns when each volume is back and each dump is loaded, or waits for a node or a decision.
    private static func waitForVolumes(in session: Session) async throws -> BackupListing {
        let progress = session.console.progress()
        defer { progress?.clear() }
        var listing = BackupListing()
        try await session.wait(every: interval) {
            listing = try await session.backups()
            let operations = try await OperationWait.list(in: session)
            let loading = (listing.loads ?? []).filter(\.isUnderWay)
            guard listing.restoring > 0 || !loading.isEmpty else { return true }
            let open = operations.filter { !$0.phase.isOver }
            // After damage, the leader waits for the repair of the index before it tries again.
            let isPausing = open.isEmpty && listing.restoring > 0 && operations.contains { $0.error != nil }
            progress?.show(
                open.map(\.progress) + loading.map(\.progress) + ["volumes left: \(listing.restoring)"]
                    + (isPausing ? ["a restore has failed, and is tried again within a minute"] : []))
            return false
        }
        return listing
    }
}
