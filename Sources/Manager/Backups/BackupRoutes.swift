internal import Access
internal import HTTP
internal import Model
internal import Platform
internal import Store

/// `/cluster/backups` and `/cluster/volume-backups`. Docker has no such routes.
struct BackupRoutes: VolumeRecordRoutes {
    let api: ClusterAPI
    let request: HTTPRequest

    static func register(in leader: inout LeaderRoutes) {
        let all = RouteRights.write(.volume, .all, reach: .never)
        leader.get("/cluster/backups", .read(.volume, .all)) { try await Self($0, $1).list() }
        leader.post("/cluster/backups", all) { try await Self($0, $1).begin() }
        leader.post("/cluster/backups/update", .admin(.cluster, .all)) { try await Self($0, $1).update() }
        leader.post("/cluster/backups/{id}/verify", all) { try await Self($0, $1).verifyState() }
        leader.get("/cluster/volume-backups", .read(.volume, .byLabels)) { try Self($0, $1).listVolumes() }
        leader.post("/cluster/volume-backups/{id}/verify", all) { try await Self($0, $1).verifyVolume() }
        leader.post("/cluster/volume-backups/{id}/restore", .write(.volume, .byLabels, reach: .never)) {
            try await Self($0, $1).restore()
        }
    }

    private func loop() throws(HTTPError) -> BackupLoop {
        guard let loop = api.operations.backupLoop else { throw Manager.notLeading }
        return loop
    }

    private func list() async throws -> HTTPResponse {
        var listing = BackupOverview(snapshot: api.snapshot, now: api.now()).listing
        let failover = await api.operations.failoverState()?.failover
        listing.steps = (await api.operations.backupLoop?.subjects ?? [:]).map { nodeID, subject in
            BackupListing.Step(subject, bytes: failover?.activity(of: nodeID)?.backedUp)
        }.sorted { $0.subject < $1.subject }
        return try .json(listing)
    }

    /// The query's `name` and `backup` narrow the list.
    private func listVolumes() throws -> HTTPResponse {
        let view = try api.view(for: request)
        let ids = try request.query["backup"].map { Set(try backup($0).volumeBackups) }
        let name = request.query["name"]
        let rows = view.all(VolumeBackup.self).filter {
            ids?.contains($0.id) ?? true && (name == nil || name == $0.volume.name || name == $0.volume.shortName)
        }
        return try .json(
            rows.sorted { ($0.createdAt, $0.volume.name, $0.hostname) < ($1.createdAt, $1.volume.name, $1.hostname) })
    }

    private func backup(_ id: String) throws(Refusal) -> ClusterBackup {
        guard let backup = api.snapshot.get(ClusterBackup.self, id), backup.phase == .done else {
            throw Refusal(.notFound, "there is no complete backup \(id.prefix(40)). 'clusterctl backup ls' lists them")
        }
        return backup
    }

    private func begin() async throws -> HTTPResponse {
        let backup = try await api.update { transaction in
            let rules = OperationRules(view: try AccessView(transaction.snapshot, for: request), now: transaction.now)
            let record = try request.query["volume"].map {
                try rules.record(named: $0, on: request.query["node"], for: .write)
            }
            if let record,
                record.awaitedBackup != nil || !BackupSelection(transaction.snapshot).volumes.contains(record)
            {
                throw Refusal(
                    .invalid,
                    "the volume \(record.volume.name) cannot be backed up. It is set aside or released, or its data is not on its node"
                )
            }
            return try BackupLoop.begin(in: &transaction, volumeID: record?.id)
        }
        return try .json(BackupListing.Entry(backup, saved: []), status: .created)
    }

    /// Nothing is written unless restic can use the target.
    private func update() async throws -> HTTPResponse {
        let (changes, former) = (try await request.decode(BackupSettings.self), api.snapshot.backupConfiguration)
        var next = former ?? BackupConfiguration(createdAt: api.now())
        next.settings = try next.settings.updated(by: changes)
        next.settings.hasWeeklyDrills = try DrillRoutes.setting(changes, after: former?.settings, api)
        let (old, new) = (former?.settings ?? BackupSettings(), next.settings)
        if changes.target != nil || changes.passphrase != nil, let target = new.target, let passphrase = new.passphrase
        {
            let repository = BackupRepository(
                .cluster, of: target, key: .init(password: passphrase),
                clusterID: api.snapshot.all(Cluster.self).first?.id ?? "")
            next.nodeKey = try await loop().storage.prepare(repository, nodeKey: former?.nodeKey)
        }
        if (old.schedule, old.timeZone, old.isEnabled) != (new.schedule, new.timeZone, new.isEnabled) {
            next.scheduledSince = api.now()
        }
        try await api.update { transaction in
            var written = transaction.snapshot.backupConfiguration ?? next
            guard transaction.snapshot.backupConfiguration?.settings == former?.settings else {
                throw HTTPError(.conflict, "the settings of backups were changed meanwhile. Try again")
            }
            let isNewTarget = old.target?.url != new.target?.url
            if isNewTarget, transaction.snapshot.backups.contains(where: { $0.phase == .running }) {
                throw Refusal(.invalid, "a backup is running. Change the target when it has ended")
            }
            if isNewTarget { written.failedChecks = [] }
            (written.settings, written.nodeKey, written.scheduledSince) = (new, next.nodeKey, next.scheduledSince)
            try transaction.put(written)
        }
        return try await list()
    }

    private func verifyState() async throws -> HTTPResponse {
        let backup = try backup(try request.capture("id"))
        try await loop().verifier.verifyState(of: backup)
        return HTTPResponse(.noContent)
    }

    private func verifyVolume() async throws -> HTTPResponse {
        try await loop().verifier.verify(try api.view(for: request).find(VolumeBackup.self, try request.capture("id")))
        return HTTPResponse(.noContent)
    }

    private func restore() async throws -> HTTPResponse {
        let body = try await request.decode(OperationRequest.self)
        let operation = try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            let backup = try view.find(VolumeBackup.self, try request.capture("id"), for: .write)
            let operation = try OperationRules(view: view, now: transaction.now).recovery(of: backup, body)
            if body.isPlan != true { try transaction.put(operation) }
            return operation
        }
        var response = try HTTPResponse.json([await api.volumeOverview().summary(of: operation)])
        let names = operation.volumes.map(\.name).joined(separator: ", ")
        response.headers[RouteRights.auditedObjectHeader] =
            "\(body.isPlan == true ? "plan for " : "")\(names) on \(api.snapshot.hostname(of: operation.targetID))"
        return response
    }
}
