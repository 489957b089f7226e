import Access
import DataPlanning
import HTTP
import Model
import Planning
import Platform
import Store

/// Moves, promotions and snapshots of volumes. The query's `node` chooses among volumes of one name. Docker has no such routes.
struct VolumeOperationRoutes: Sendable {
    let api: ClusterAPI
    let request: HTTPRequest

    static func register(in leader: inout LeaderRoutes) {
        let (read, write) = (RouteRights.read(.volume, .byLabels), RouteRights.write(.volume, .byLabels, reach: .never))
        leader.get("/cluster/volume-operations", read) { try await Self(api: $0, request: $1).list() }
        leader.delete("/cluster/volume-operations/{id}", write) { try await Self(api: $0, request: $1).cancel() }
        leader.post("/cluster/nodes/{id}/move-volumes", .write(.volume, .all, reach: .never)) {
            try await Self(api: $0, request: $1).moveAll()
        }
        leader.post("/cluster/volumes/replace", write) { try await Self(api: $0, request: $1).replace() }
        leader.post("/cluster/volumes/{name}/move", write) { try await Self(api: $0, request: $1).move() }
        leader.post("/cluster/volumes/{name}/promote", write) { try await Self(api: $0, request: $1).promote() }
        leader.delete("/cluster/volumes/{name}", write) { try await Self(api: $0, request: $1).remove() }
        leader.post("/cluster/volumes/{name}/clone", .write(.volume, .all, reach: .never)) {
            try await Self(api: $0, request: $1).clone()
        }
        leader.get("/cluster/volumes/{name}/snapshots", read) {
            try await Self(api: $0, request: $1).relay(["snapshots"], for: .read)
        }
        leader.post("/cluster/volumes/{name}/snapshots", write) { api, request in
            try await Self(api: api, request: request).relay(
                ["snapshots"], body: try await request.decode(SnapshotRequest.self))
        }
        leader.delete("/cluster/volumes/{name}/snapshots/{snapshot}", write) {
            try await Self(api: $0, request: $1).relay(["snapshots", try $1.capture("snapshot")])
        }
        leader.post("/cluster/volumes/{name}/snapshots/{snapshot}/restore", write) {
            try await Self(api: $0, request: $1).restore()
        }
    }

    private func rules(_ snapshot: Snapshot) throws -> OperationRules {
        OperationRules(view: try AccessView(snapshot, for: request), now: api.now())
    }

    private func record(_ rules: OperationRules, for access: AccessPolicy.Access = .write) throws -> ClusterVolume {
        try rules.record(named: try request.capture("name"), on: request.query["node"], for: access)
    }

    // MARK: Operations

    private func list() async throws -> HTTPResponse {
        let (view, overview) = (try api.view(for: request), await api.volumeOverview())
        return try .json(overview.snapshot.operations.filter(view.shows).map(overview.summary))
    }

    /// Writes the operations that `make` returns, unless the request only asks for a plan.
    private func begin(isPlan: Bool?, _ make: (inout Transaction) throws -> [VolumeOperation]) async throws
        -> HTTPResponse
    {
        let operations = try await api.update { transaction in
            var trial = transaction
            let made = try make(&trial)
            for operation in made where isPlan != true { try transaction.put(operation) }
            return made
        }
        return try .json(operations.map(await api.volumeOverview().summary))
    }

    private func move() async throws -> HTTPResponse {
        let body = try await request.decode(OperationRequest.self)
        return try await begin(isPlan: body.isPlan) { transaction in
            let rules = try rules(transaction.snapshot)
            return [try rules.move(try record(rules), body)]
        }
    }

    /// Moves all or none. Each choice of a target counts the moves before it.
    private func moveAll() async throws -> HTTPResponse {
        let body = try await request.decode(OperationRequest.self)
        return try await begin(isPlan: body.isPlan) { trial in
            let first = try rules(trial.snapshot)
            let node = try first.view.findNode(try request.capture("id"))
            return try first.groupsKeeping(tasksOn: node).prefix(Command.writesLimit).map { record in
                let begun = trial.snapshot.operations.first {
                    $0.course.origin == .source && !$0.phase.isOver && $0.concerns(record.volume.name, on: node.id)
                }
                let move = try begun ?? rules(trial.snapshot).unnamedMove(record, body)
                try trial.put(move)
                return move
            }
        }
    }

    private func promote() async throws -> HTTPResponse {
        let (body, overview) = (try await request.decode(OperationRequest.self), await api.volumeOverview())
        return try await begin(isPlan: body.isPlan) { transaction in
            let rules = try rules(transaction.snapshot)
            let copies = try rules.copies(named: try request.capture("name"), on: request.query["node"])
            return [try rules.promotion(of: copies, body, age: overview.age)]
        }
    }

    private func restore() async throws -> HTTPResponse {
        let reference = try request.capture("snapshot")
        let snapshots = try await relay(["snapshots"], method: .get).decode([VolumeSnapshot].self)
        guard let snapshot = snapshots.last(where: { $0.isCalled(reference) }) else {
            throw Refusal(
                .notFound, "the volume \(try request.capture("name")) has no snapshot \(reference.prefix(100))")
        }
        return try await begin(isPlan: request.query.flag("plan")) { transaction in
            let rules = try rules(transaction.snapshot)
            return [try rules.restore(try record(rules), to: snapshot.id)]
        }
    }

    private func cancel() async throws -> HTTPResponse {
        try await api.update { transaction in
            var operation = try rules(transaction.snapshot).view.find(
                VolumeOperation.self, try request.capture("id"), for: .write)
            // Cancelling one operation of a rollback fails the others.
            if operation.phase == .failed { return }
            guard operation.isCancellable else {
                throw Refusal(.invalid, "it is too late to cancel the operation")
            }
            (operation.phase, operation.error) = (.failed, "it was cancelled")
            try transaction.put(operation)
        }
        return HTTPResponse(.noContent)
    }

    /// Notes the decision in each record whose data is mounted under that name (`DataChange`).
    private func replace() async throws -> HTTPResponse {
        let given = try await request.decode(VolumeReplacement.self)
        try await api.update { transaction in
            let rules = try rules(transaction.snapshot)
            let records = try rules.records(noting: given)
            for record in records { try transaction.put(record) }
            for nodeID in Set(records.map(\.nodeID)).sorted() {
                try DatabaseSuccession.endDelays(on: nodeID, in: &transaction)
            }
        }
        return HTTPResponse(.noContent)
    }

    // MARK: Requests for the volume's node

    private func clone() async throws -> HTTPResponse {
        let body = try await request.decode(SnapshotRequest.self)
        if let other = api.snapshot.volumes(named: body.name ?? "").first {
            throw HTTPError(.conflict, "a volume \(other.volume.name) exists already, on \(other.hostname)")
        }
        return try await relay(["clone"], body: body)
    }

    /// Removes a volume on its node, the standby copies that are left of one, or one that waits to be restored.
    private func remove() async throws -> HTTPResponse {
        let rules = try rules(api.snapshot)
        if let record = try? record(rules), record.awaitedBackup != nil, record.slots.isEmpty {
            try await api.update { $0.delete(ClusterVolume.self, record.id) }
            return HTTPResponse(.noContent)
        }
        if let record = try? record(rules), record.volume.isFolder { return try await forget(record) }
        // Its node does not know it, and no task waits for it.
        if let record = try? record(rules), record.state == .missing, record.volume.isLost != true,
            record.awaitedBackup == nil,
            api.snapshot.isUp(record.nodeID), record.slots.allSatisfy({ api.snapshot.service(ofSlot: $0) == nil })
        {
            try await api.update { $0.delete(ClusterVolume.self, record.id) }
            return HTTPResponse(.noContent)
        }
        guard (try? record(rules, for: .read)) == nil,
            let copies = try? rules.copies(named: try request.capture("name"), on: request.query["node"])
        else { return try await ask(try record(rules), .delete, []) }
        try await api.update { transaction in
            guard var copies = transaction.get(VolumeCopies.self, copies.id) else { return }
            if let primary = copies.primaryID.flatMap({ transaction.snapshot.volume(copies.volume.name, on: $0) }),
                primary.volume.lineage == copies.id
            {
                throw Refusal(
                    .invalid,
                    "that is a standby copy of the volume on \(primary.hostname). Lower its option copies instead")
            }
            (copies.primaryID, copies.isRemoved) = (nil, true)
            try transaction.put(copies)
        }
        return HTTPResponse(.noContent)
    }

    /// An absent folder would count as lost, so its record is deleted here.
    private func forget(_ folder: ClusterVolume) async throws -> HTTPResponse {
        let response = try await ask(folder, .delete, [])
        try await api.update { $0.delete(ClusterVolume.self, folder.id) }
        return response
    }

    private func relay(
        _ path: [String], for access: AccessPolicy.Access = .write, method: HTTPMethod? = nil,
        body: SnapshotRequest? = nil
    ) async throws -> HTTPResponse {
        let record = try record(try rules(api.snapshot), for: access)
        guard record.volume.lineage != nil else {
            throw Refusal(
                .invalid,
                "the volume \(record.volume.name) has the driver \(record.volume.driver), which has no snapshots. "
                    + "'clusterctl volume move --driver martlet' converts a named plain volume")
        }
        if request.method == .delete { try api.snapshot.refuseWhileRollingBack(record) }
        return try await ask(record, method ?? request.method, path, body: body)
    }

    private func ask(_ record: ClusterVolume, _ method: HTTPMethod, _ path: [String], body: SnapshotRequest? = nil)
        async throws -> HTTPResponse
    {
        guard api.snapshot.isUp(record.nodeID), let client = api.nodeClient?(record.nodeID, record.hostname) else {
            throw HTTPError(
                .serviceUnavailable, "\(record.hostname), which has the volume \(record.volume.name), is down")
        }
        let target = "/volumes/" + ([record.volume.name] + path).map(PercentCoding.encode).joined(separator: "/")
        return try await client.callNode(method, target, json: body)
    }
}

extension ClusterAPI {
    package func volumeOverview() async -> VolumeOverview {
        let state = await operations.failoverState()
        return VolumeOverview(snapshot, state, at: now())
    }
}
