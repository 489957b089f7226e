import Access
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// `/cluster/csi-volumes`: the changes that managers forward here from Docker's `/volumes`, and the release of a lost node's claim.
struct CSIVolumeRoutes: Sendable {
    /// The body of `PUT /volumes/{name}`.
    private struct Update: Decodable {
        let spec: CSIVolumeSpec?

        enum CodingKeys: String, CodingKey { case spec = "Spec" }
    }

    private static let requestBytes = 32 << 10

    let api: ClusterAPI
    let request: HTTPRequest

    static func register(in leader: inout LeaderRoutes) {
        let (admin, write) = (RouteRights.admin(.volume, .all), RouteRights.write(.volume, .all, reach: .never))
        leader.post("/cluster/csi-volumes", admin.auditingName) { try await Self(api: $0, request: $1).create() }
        leader.post("/cluster/csi-volumes/{name}/update", write) { try await Self(api: $0, request: $1).update() }
        leader.post("/cluster/csi-volumes/{name}/detach", write) { try await Self(api: $0, request: $1).detach() }
        leader.delete("/cluster/csi-volumes/{name}", .write(.volume, .byLabels, reach: .never)) {
            try await Self(api: $0, request: $1).remove()
        }
    }

    private func create() async throws -> HTTPResponse {
        let body = try await request.decode(CSIVolumeRequest.self, upTo: Self.requestBytes)
        let volume = try await api.update { transaction in
            // Its secrets and its parameters go to a program that is root on its nodes.
            try AccessView(transaction.snapshot, for: request).check(
                .admin, .volume, with: nil, for: "a cluster volume")
            var volume = CSIVolume(id: Identifier.random(), body, at: transaction.now)
            // Docker's client reads the mode without a check.
            volume.spec.accessMode = .init(
                scope: volume.spec.scope, sharing: volume.spec.sharing,
                fileSystem: body.spec?.accessMode?.fileSystem ?? .init())
            volume.spec.availability = volume.spec.availability ?? .active
            try Self.check(body, transaction.snapshot)
            try transaction.put(volume)
            return volume
        }
        return try .json(CSIVolumeOverview.Shown(volume), status: .created)
    }

    static func check(_ request: CSIVolumeRequest, _ snapshot: Snapshot) throws(Refusal) {
        let (name, plugin, spec) = (request.name ?? "", request.driver ?? "", request.spec ?? CSIVolumeSpec())
        guard ObjectName.isValid(name), name.utf8.count <= 200 else {
            throw Refusal(.invalid, "a cluster volume needs a name of 2 to 200 letters, digits, '_', '.' and '-'")
        }
        guard !["", "local"].contains(plugin) else {
            throw Refusal(.invalid, "a cluster volume needs --driver with the name of a CSI plugin")
        }
        guard snapshot.hasService(ofPlugin: plugin) else {
            throw Refusal(
                .invalid,
                "there is no CSI plugin '\(plugin.prefix(64))'. Deploy it as a service with the label \(Label.csiPlugin)"
            )
        }
        if let twin = snapshot.volumes(named: name).first {
            throw Refusal(.invalid, "\(twin.hostname) has a volume \(name) already. Choose another name")
        }
        guard spec.accessMode?.block == nil else {
            throw Refusal(.unsupported, "block volumes are not supported. Use --type mount")
        }
        try checkSecrets(of: spec, snapshot)
        let limit = spec.capacity?.limit ?? 0
        guard spec.requiredBytes >= 0, limit == 0 || limit >= spec.requiredBytes else {
            throw Refusal(.invalid, "the required size must be between 0 and the limit")
        }
        let requisite = spec.accessibility?.requisite ?? []
        guard requisite.isEmpty || spec.accessibility?.preferred?.allSatisfy(requisite.contains) != false else {
            throw Refusal(.invalid, "each preferred topology must be one of the required ones")
        }
    }

    private static func checkSecrets(of spec: CSIVolumeSpec, _ snapshot: Snapshot) throws(Refusal) {
        if let missing = spec.secrets?.first(where: { snapshot.secret(for: $0) == nil }) {
            throw Refusal(.invalid, "secret not found: \(missing.secret.prefix(64))")
        }
    }

    private func change(_ body: (inout CSIVolume, inout Transaction) throws -> Bool) async throws -> HTTPResponse {
        try await api.update { transaction in
            let name = try request.capture("name")
            guard var volume = try CSIVolumeOverview(transaction.snapshot, for: request).volume(name) else {
                throw Refusal(.notFound, "there is no cluster volume \(name.prefix(200))")
            }
            try AccessView(transaction.snapshot, for: request).check(.write, volume)
            if try body(&volume, &transaction) {
                try transaction.put(volume)
            } else {
                transaction.delete(CSIVolume.self, volume.id)
            }
        }
        return HTTPResponse(request.method == .delete ? .noContent : .ok)
    }

    /// Members and secrets that are left out stay. The query's `version` is not compared, because each claim changes it.
    private func update() async throws -> HTTPResponse {
        let wanted = try await request.decode(Update.self, upTo: Self.requestBytes).spec ?? CSIVolumeSpec()
        return try await change { volume, transaction in
            guard wanted.accessMode ?? volume.spec.accessMode == volume.spec.accessMode else {
                throw Refusal(
                    .invalid, "only the availability, the size and the secrets of a cluster volume can be changed")
            }
            if let secrets = wanted.secrets, secrets != volume.spec.secrets {
                try AccessView(transaction.snapshot, for: request).check(
                    .admin, .volume, with: nil, for: "the secrets of a cluster volume")
                try Self.checkSecrets(of: wanted, transaction.snapshot)
                let kept = (volume.spec.secrets ?? []).filter { old in !secrets.contains { $0.key == old.key } }
                volume.spec.secrets = kept + secrets
            }
            volume.spec.availability = wanted.availability ?? volume.spec.availability
            guard let bytes = wanted.capacity?.required, bytes != volume.spec.requiredBytes else { return true }
            guard let info = volume.info else {
                throw Refusal(.invalid, "the volume \(volume.volumeName) is not created yet")
            }
            guard bytes >= info.capacity else {
                throw Refusal(.invalid, "the volume \(volume.volumeName) has \(info.capacity) bytes, and cannot shrink")
            }
            volume.spec.capacity = .init(
                required: bytes, limit: volume.spec.capacity?.limit.flatMap { $0 >= bytes ? $0 : nil })
            return true
        }
    }

    private func detach() async throws -> HTTPResponse {
        try await change { volume, transaction in
            try Self.detach(&volume, from: request.query["node"] ?? "", in: &transaction)
            return true
        }
    }

    /// Ends the claim of a node that cannot confirm its unmount. A user has made sure that it is off.
    static func detach(_ volume: inout CSIVolume, from node: String, in transaction: inout Transaction) throws {
        guard let place = volume.claims.firstIndex(where: { $0.hostname == node || $0.nodeID == node }) else {
            throw Refusal(.invalid, "the volume \(volume.volumeName) is not attached to \(node.prefix(64))")
        }
        let claim = volume.claims[place]
        guard claim.tasks.isEmpty || !transaction.snapshot.isUp(claim.nodeID) else {
            throw Refusal(
                .invalid, "\(claim.hostname) is up, and its tasks use the volume. Stop them, or drain the node")
        }
        for var task in claim.tasks.keys.sorted().compactMap({ transaction.get(ClusterTask.self, $0) }) {
            task.desiredState = max(task.desiredState, .shutdown)
            try transaction.put(task)
        }
        (volume.claims[place].state, volume.claims[place].tasks) = (.detaching, [:])
    }

    /// Marks the volume for deletion. A second request with `force` forgets a volume that the plugin does not delete.
    private func remove() async throws -> HTTPResponse {
        try await change { volume, transaction in
            if volume.isRefused || volume.isRemoved && request.query.flag("force") { return false }
            let name = volume.volumeName
            let users = transaction.snapshot.all(Service.self) {
                $0.spec.taskTemplate.clusterMounts.contains { $0.source == name }
            }.compactMap(\.name)
            let holders = users + volume.claims.filter { !$0.tasks.isEmpty }.map { "a task on \($0.hostname)" }
            guard holders.isEmpty else {
                throw HTTPError(
                    .conflict, "remove \(name): volume is in use - [\(holders.prefix(20).joined(separator: ", "))]")
            }
            volume.isRemoved = true
            return true
        }
    }
}
