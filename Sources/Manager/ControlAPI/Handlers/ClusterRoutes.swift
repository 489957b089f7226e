import Access
import Channels
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Store

/// Engine API `/swarm`: the cluster's own object and its join tokens.
struct ClusterRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/swarm", .admin(.cluster, .all)) { api, _ in
            let (cluster, secrets) = try Self.objects(api.snapshot)
            return try .json(
                ClusterDetail(
                    cluster: cluster.shown(api.operations.consensus, secrets), tokens: secrets.joinTokens,
                    progress: try RotationProgress(secrets, api.snapshot)))
        }
        leader.post("/swarm/update", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).update(request)
            return HTTPResponse(.ok)
        }
        leader.post("/swarm/transfer", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).transfer(to: request.query["node"])
            return HTTPResponse(.accepted)
        }
        leader.get("/swarm/unlockkey", .admin(.cluster, .all)) { api, _ in
            try Self(api: api).unlockKey()
        }
    }

    private static func objects(_ snapshot: Snapshot) throws -> (Cluster, ClusterSecrets) {
        guard let cluster = snapshot.all(Cluster.self).first, let secrets = snapshot.all(ClusterSecrets.self).first
        else {
            throw HTTPError(.serviceUnavailable, "the cluster is still being created. Try again in a moment")
        }
        return (cluster, secrets)
    }

    /// Sends the unlock key, and only then lets the managers seal their keys with a new one.
    private func unlockKey() throws -> HTTPResponse {
        let sent = try Self.objects(api.snapshot).1
        let answer = SwarmUnlockKey(unlockKey: sent.unlockKey ?? "")
        guard sent.isUnlockKeyUnread == true else { return try .json(answer) }
        return HTTPResponse(
            .ok, headers: ["Content-Type": "application/json"],
            body: .stream(length: nil) { writer in
                try await writer.write(try JSON.encode(answer))
                // The task outlives a client that leaves. If it fails, the managers stop waiting by themselves.
                _ = await Task {
                    try await api.update { transaction in
                        var secrets = try Self.objects(transaction.snapshot).1
                        guard secrets.unlockKey == sent.unlockKey else { return }
                        secrets.isUnlockKeyUnread = nil
                        try transaction.put(secrets)
                    }
                }.result
            })
    }

    /// Has another manager lead. Answered once it is begun: the answer would not get past the end of this one's lead.
    private func transfer(to reference: String?) async throws {
        let target = try reference.map { try api.snapshot.findNode($0) }
        let voters = await api.operations.members().filter { $0.isVoter }
        if let target {
            guard let member = voters.first(where: { $0.nodeID == target.id }) else {
                throw HTTPError(.badRequest, "node \(target.id) is a worker. Only a manager can be the leader")
            }
            guard !member.isLeader else { throw HTTPError(.badRequest, "node \(target.id) leads already") }
            guard member.isReachable else {
                throw HTTPError(.badRequest, "node \(target.id) is not connected and cannot be the leader now")
            }
        } else if !voters.contains(where: { $0.isReachable && !$0.isLeader }) {
            throw HTTPError(.badRequest, "there is no other manager that could be the leader")
        }
        let operations = api.operations
        // Nothing waits for it: whoever asked looks who leads.
        Task {
            do {
                try await operations.transferLeadership(to: target?.id)
            } catch {
                Logger("roles").warning("cannot transfer the leadership", ["error": "\(error)"])
            }
        }
    }

    private func update(_ request: HTTPRequest) async throws {
        let seen = try api.seenVersion(request)
        let query = request.query
        let spec = try await request.decode(ClusterSpec.self)
        let raft = try spec.raft?.kept(beside: api.operations.consensus)
        let rotatesKey = query.flag("rotateManagerUnlockKey")
        try await api.update { transaction in
            var (cluster, secrets) = try Self.objects(transaction.snapshot)
            try api.check(cluster, isAt: seen)
            if let period = spec.dispatcher?.heartbeatPeriod, period != 0, period < 100_000_000 {
                throw ServiceValidation.invalid("heartbeat period must be at least 100 ms")
            }
            let asked = spec.caConfig
            let certificates = asked ?? cluster.spec.caConfig
            let next = try Self.nextRoot(asked, cluster, secrets)
            let encryption = spec.encryptionConfig ?? cluster.spec.encryptionConfig
            (cluster.spec, cluster.specBase) = (spec, cluster.version)
            cluster.spec.raft = raft
            cluster.spec.taskDefaults = nil
            cluster.spec.caConfig = try CertificatePolicy.checked(certificates)
            cluster.spec.encryptionConfig = encryption
            try transaction.put(cluster)
            try Autolock.apply(
                cluster.spec, isRotating: rotatesKey, offered: request.headers[UnlockKey.field], to: &secrets)
            if query.flag("rotateWorkerToken") {
                secrets.joinTokens.worker = try Self.rotated(secrets.joinTokens.worker)
            }
            if query.flag("rotateManagerToken") {
                secrets.joinTokens.manager = try Self.rotated(secrets.joinTokens.manager)
            }
            try transaction.put(secrets)
            if let next { try RootRotation.begin(next, in: &transaction) }
        }
    }

    /// The root that the cluster is to go over to, which a higher count asks for, or another certificate; nil for none.
    private static func nextRoot(
        _ asked: ClusterSpec.CAConfig?, _ cluster: Cluster, _ secrets: ClusterSecrets
    ) throws -> CertificateAuthority? {
        let isCounted = (asked?.forceRotate ?? 0) > (cluster.spec.caConfig?.forceRotate ?? 0)
        let isGiven = asked?.signingCertificate?.isEmpty == false || asked?.signingKey?.isEmpty == false
        guard isCounted || isGiven else { return nil }
        let next = try CertificatePolicy.authority(asked: asked, clusterID: cluster.id)
        let known = [secrets.rootCertificate, secrets.rotation?.certificate]
        // Clients may send again what they have sent.
        return isCounted || !known.contains(String(decoding: next.root.pem, as: UTF8.self)) ? next : nil
    }

    private static func rotated(_ text: String) throws -> String {
        guard var token = JoinToken(text) else { throw HTTPError(.internalServerError, "the join token is corrupt") }
        token.secret = Identifier.random()
        return token.description
    }
}

/// The cluster as `/swarm` shows it.
private struct ClusterDetail: Encodable {
    let cluster: Cluster
    let tokens: JoinTokens
    let progress: RotationProgress?

    private enum Key: String, CodingKey {
        case joinTokens = "JoinTokens"
        case rotation = "RootRotation"
    }

    func encode(to encoder: any Encoder) throws {
        try cluster.encode(to: encoder)
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(tokens, forKey: .joinTokens)
        try container.encodeIfPresent(progress, forKey: .rotation)
    }
}

/// How far a change of the root is. Docker has no word for it.
private struct RotationProgress: Encodable {
    let phase: ClusterSecrets.RootRotation.Phase
    /// The ids of the nodes that have not taken this step.
    let waiting: [String]

    private enum CodingKeys: String, CodingKey {
        case phase = "Phase"
        case waiting = "Waiting"
    }

    /// Nil if every node uses the root in force alone.
    init?(_ secrets: ClusterSecrets, _ snapshot: Snapshot) throws {
        waiting = RootRotation.waiting(snapshot, for: try RootRotation.Wanted(secrets).record()).map(\.id)
        if secrets.rotation == nil, waiting.isEmpty { return nil }
        phase = secrets.rotation?.phase ?? .forgetting
    }
}
