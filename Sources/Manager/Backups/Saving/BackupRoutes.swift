import Access
import ControlAPI
import DataPlanning
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/backups` and `/cluster/volume-backups`. Docker has no such routes.
struct BackupRoutes: Sendable {
    private static let auditedCharacters = 1_000

    let api: ClusterAPI
    let request: HTTPRequest

    static func register(in leader: inout LeaderRoutes) {
        let all = RouteRights.write(.volume, .all, reach: .never)
        let own = RouteRights.write(.volume, .byLabels, reach: .never)
        leader.get("/cluster/backups", .read(.volume, .byLabels)) { try await Self(api: $0, request: $1).list() }
        leader.post("/cluster/backups", own) { try await Self(api: $0, request: $1).begin() }
        leader.post("/cluster/backups/update", .admin(.cluster, .all)) { try await Self(api: $0, request: $1).update() }
        leader.post("/cluster/backups/{id}/verify", all) { try await Self(api: $0, request: $1).verifyState() }
        leader.post("/cluster/backups/{id}/pin", all) {
            try await Self(api: $0, request: $1).pin(as: $1.query["name"] ?? "")
        }
        leader.delete("/cluster/backups/{id}/pin", all) { try await Self(api: $0, request: $1).pin(as: nil) }
        leader.post("/cluster/volume-backups/undo", own) { try await Self(api: $0, request: $1).undo() }
        leader.get("/cluster/volume-backups", .read(.volume, .byLabels)) {
            try Self(api: $0, request: $1).listVolumes()
        }
        leader.post("/cluster/volume-backups/{id}/verify", own) { try await Self(api: $0, request: $1).verifyVolume() }
        leader.post("/cluster/volume-backups/{id}/restore", .write(.volume, .byLabels, reach: .never)) {
            try await Self(api: $0, request: $1).restore()
        }
        leader.post("/cluster/volume-backups/restore", .write(.volume, .byLabels, reach: .never)) {
            try await Self(api: $0, request: $1).restoreAll()
        }
        // Whoever may read a volume's files may also change them, as with the files of a container.
        leader.get("/cluster/volume-backups/{id}/file", .write(.volume, .byLabels, reach: .never)) {
            try await Self(api: $0, request: $1).download()
        }
    }

    private func loop() throws(HTTPError) -> BackupLoop {
        guard let loop = api.feature(BackupFeature.self).backups else { throw HTTPError.notLeading }
        return loop
    }

    private func list(targetWarnings: [String] = []) async throws -> HTTPResponse {
        let overview = BackupOverview(snapshot: api.snapshot, now: api.now())
        let view = try api.view(for: request)
        let isLimited = view.policy?.allows(.read, .volume) == false
        var listing = isLimited ? overview.listing(for: view) : overview.listing
        let archives = view.all(Service.self).compactMap(
            ArchiveOverview(view.snapshot, api.operations.usage.reports, at: api.now()).status(of:))
        listing.archives = archives.isEmpty ? nil : archives.sorted { $0.service < $1.service }
        guard !isLimited else { return try .json(listing) }
        listing.unsavedPlaces = overview.unsavedPlaces
        listing.targetWarnings = targetWarnings.isEmpty ? nil : targetWarnings
        let failover = await api.operations.failoverState()?.failover
        listing.steps = (await api.feature(BackupFeature.self).backups?.subjects ?? [:]).flatMap { nodeID, subjects in
            subjects.map {
                BackupListing.Step($0, bytes: subjects.count > 1 ? nil : failover?.activity(of: nodeID)?.backedUp)
            }
        }.sorted { $0.subject < $1.subject }
        return try .json(listing)
    }

    /// The query's `name`, `stack`, `service` and `backup` narrow the list.
    private func listVolumes() throws -> HTTPResponse {
        let view = try api.view(for: request)
        let ids = try request.query["backup"].map { Set(try backup($0).volumeBackups) }
        var rows = view.all(VolumeBackup.self).filter { row in
            (ids?.contains(row.id) ?? view.snapshot.isListed(row)) && scope.includes(row, in: view.snapshot)
        }
        if let name = request.query["name"] { rows = RestoreTargets(view: view).backups(of: name, among: rows) }
        return try .json(
            rows.sorted { ($0.createdAt, $0.volume.name, $0.hostname) < ($1.createdAt, $1.volume.name, $1.hostname) })
    }

    private var scope: BackupScope { BackupScope(stack: request.query["stack"], service: request.query["service"]) }

    private func backup(_ id: String) throws(Refusal) -> ClusterBackup { try api.snapshot.completeBackup(id) }

    private func begin() async throws -> HTTPResponse {
        let backup = try await api.update { transaction in
            let rules = OperationRules(view: try AccessView(transaction.snapshot, for: request), now: transaction.now)
            let record = try request.query["volume"].map {
                try rules.record(named: $0, on: request.query["node"], for: .write)
            }
            if let record, record.awaitedBackup != nil || !BackupSelection(transaction.snapshot).hasData(record) {
                throw Refusal(
                    .invalid,
                    "the volume \(record.volume.name) cannot be backed up. It is set aside or released, or its data is not on its node"
                )
            }
            let stack = request.query["stack"]
            if record == nil, rules.view.policy?.allows(.write, .volume) == false {
                try rules.view.checkRight(toBackupsOf: stack)
            }
            if let stack,
                record != nil || StackPlaces(of: stack, BackupSelection(transaction.snapshot)).backupGroups.isEmpty
            {
                throw Refusal(
                    .invalid, "give a volume or a stack with data that backups save. 'clusterctl data' lists it")
            }
            let backup = try BackupLoop.begin(in: &transaction, volumeID: record?.id, stack: stack)
            guard let name = request.query["pin"] else { return backup }
            guard rules.view.policy?.allows(.write, .volume) != false else {
                throw Refusal(.forbidden, "Permission denied: pinning a backup needs write permission on all volumes")
            }
            return try transaction.pin(backup, as: name)
        }
        return try .json(BackupListing.Entry(backup, saved: []), status: .created)
    }

    /// - Parameter name: nil removes the pin.
    private func pin(as name: String?) async throws -> HTTPResponse {
        let backup = try await api.update { transaction in
            try transaction.pin(try transaction.snapshot.completeBackup(try request.capture("id")), as: name)
        }
        return try .json(BackupListing.Entry(backup, saved: []))
    }

    /// Undoes the last restore of the query's `volume`, `stack` or `service`, or the last one of all.
    private func undo() async throws -> HTTPResponse {
        let body = try await request.decode(OperationRequest.self)
        let plan = try await api.update { transaction in
            let rules = OperationRules(view: try AccessView(transaction.snapshot, for: request), now: transaction.now)
            let record = try request.query["volume"].map {
                try rules.record(named: $0, on: request.query["node"], for: .write)
            }
            let plan = try UndoPlan(record, scope, rules)
            if let planned = request.query["restoredAt"], planned != "\(plan.restoredAt.seconds)" {
                throw HTTPError(.conflict, "another restore has finished meanwhile. Run the command again")
            }
            for operation in plan.operations where body.isPlan != true { try transaction.put(operation) }
            return plan
        }
        var response = try HTTPResponse.json(plan.summaries(await api.volumeOverview()))
        response.headers[RouteRights.auditedObjectHeader] = audited(plan.operations, isPlan: body.isPlan == true)
        return response
    }

    private func update() async throws -> HTTPResponse {
        let change = BackupSetup(api: api, storage: try loop().storage, takesOver: request.query.flag("takeOver"))
        return try await list(targetWarnings: try await change.apply(try await request.decode(BackupSettings.self)))
    }

    private func verifyState() async throws -> HTTPResponse {
        let backup = try backup(try request.capture("id"))
        try await loop().verifier.verifyState(of: backup)
        return HTTPResponse(.noContent)
    }

    private func verifyVolume() async throws -> HTTPResponse {
        try await loop().verifier.verify(
            try api.view(for: request).find(VolumeBackup.self, try request.capture("id"), for: .write))
        return HTTPResponse(.noContent)
    }

    private func download() async throws -> HTTPResponse {
        let view = try api.view(for: request)
        let backup = try view.find(VolumeBackup.self, try request.capture("id"), for: .write)
        if backup.volume.isFolder {
            try view.check(.admin, .service, with: backup.volume.labels, for: "the files of a bind mount")
        }
        let mounts = (backup.uses ?? []).flatMap { view.snapshot.named(Service.self, $0.service) }
            .flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }.filter { $0.volumeName == backup.volume.name }
        guard let path = request.query["path"].flatMap({ backup.relativePath(of: $0, mounts: mounts) }) else {
            throw Refusal(.invalid, "give the path of a file, without '..'")
        }
        // A backup has a single file as the only entry of a folder.
        let (name, verifier) = (backup.volume.folderKind == .file ? "file" : path, try loop().verifier)
        let file = try await verifier.notingDamage(to: backup) {
            try await verifier.storage.file(name, in: backup.id, of: try api.snapshot.backupRepository(.volumes))
        }
        let body = HTTPBody.stream(length: file.length) { writer in
            try await verifier.notingDamage(to: backup) { try await file.copy(to: writer) }
        }
        var headers: HTTPHeaders = ["Content-Type": "application/octet-stream"]
        headers[RouteRights.auditedObjectHeader] = PercentCoding.encodePath("\(backup.volume.name)/\(path)")
        return HTTPResponse(.ok, headers: headers, body: body)
    }

    private func restore() async throws -> HTTPResponse {
        try await restore { rules, body in
            try RestorePlan(try rules.view.find(VolumeBackup.self, try request.capture("id"), for: .write), body, rules)
        }
    }

    /// Restores all data of the query's `stack` or `service`, from its `backup` or the newest one that has all of it.
    private func restoreAll() async throws -> HTTPResponse {
        let chosen = try request.query["backup"].map { try backup($0) }
        return try await restore { rules, body in try RestorePlan(scope, from: chosen, body, rules) }
    }

    /// The state in the backup, if the plan restores data of a removed service. Only that state knows whether the service has a dump.
    ///
    /// If it cannot be read, the volumes are restored all the same, with a warning for those that were read while they changed.
    private func formerState(for plan: RestorePlan, _ body: OperationRequest) async -> Snapshot? {
        let snapshot = api.snapshot
        let rows = plan.operations.flatMap(\.backupRows).compactMap { snapshot.get(VolumeBackup.self, $0.value) }
        guard body.name == nil,
            let row = rows.first(where: { $0.slots.contains { snapshot.service(ofSlot: $0) == nil } }),
            let backup = snapshot.get(ClusterBackup.self, row.backupID)
        else { return nil }
        return try? await api.feature(BackupFeature.self).archive(in: snapshot).state(of: backup)
    }

    private func restore(_ make: (OperationRules, OperationRequest) throws -> RestorePlan) async throws -> HTTPResponse
    {
        let body = try await request.decode(OperationRequest.self)
        let trial = try make(OperationRules(view: try api.view(for: request), now: api.now()), body)
        let former = await formerState(for: trial, body)
        let plan = try await api.update { transaction in
            let rules = OperationRules(view: try AccessView(transaction.snapshot, for: request), now: transaction.now)
            var plan = try make(rules, body)
            try plan.addLoads(body, scope: scope, former: former, rules)
            for operation in plan.operations where body.isPlan != true { try transaction.put(operation) }
            return plan
        }
        var response = try HTTPResponse.json(plan.summaries(await api.volumeOverview()))
        response.headers[RouteRights.auditedObjectHeader] = audited(plan.operations, isPlan: body.isPlan == true)
        return response
    }

    /// The volumes and their nodes, for the audit log.
    private func audited(_ operations: [VolumeOperation], isPlan: Bool) -> String {
        let places = operations.map {
            "\($0.volumes.map { PercentCoding.encodePath($0.name) }.joined(separator: ", ")) on \(api.snapshot.hostname(of: $0.targetID))"
        }
        return (isPlan ? "plan for " : "") + places.joined(separator: "; ").prefix(Self.auditedCharacters)
    }
}
