import Access
import Dispatcher
import DockerAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// Engine API `/nodes`.
struct NodeRoutes: Sendable {
    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/nodes", .read(.node, .byLabels)) { try .json(await Self(api: $0).list($1)) }
        leader.get("/nodes/{id}", .read(.node, .byLabels)) { api, request in
            let node = try api.view(for: request).findNode(try request.capture("id"))
            return try .json(await Self(api: api).asOfNow([node])[0])
        }
        leader.post("/nodes/{id}/update", .write(.node, .byLabels, reach: .never)) { api, request in
            try await Self(api: api).update(request)
            return HTTPResponse(.ok)
        }
        // The token's holder becomes the node and gets the secrets of its tasks, as with a join token.
        leader.post("/nodes/{id}/rejoin-token", .admin(.cluster, .all)) { api, request in
            try .json(await Self(api: api).issueRejoinToken(request))
        }
        leader.delete("/nodes/{id}", .admin(.node, .byLabels)) { api, request in
            try await Self(api: api).remove(request)
            return HTTPResponse(.ok)
        }
    }

    private func list(_ request: HTTPRequest) async throws -> [Node] {
        let filters = try QueryFilters(request, known: ["id", "name", "label", "node.label", "role", "membership"])
        do {
            try filters.check("role", among: ["manager", "worker"])
            try filters.check("membership", among: ["accepted", "pending"])
        } catch { throw HTTPError(.badRequest, "\(error)") }
        let nodes = try api.view(for: request).all(Node.self).filter { node in
            filters.allowID(node.id)
                && filters.allow("name") { node.description.hostname.hasPrefix($0) || node.spec.name == $0 }
                && filters.matchLabels(node.description.engine.labels ?? [:])
                && filters.matchLabels(node.spec.labels ?? [:], name: "node.label")
                && filters.allow("role") { $0 == node.spec.role.rawValue }
                && filters.allow("membership") { $0 == "accepted" }
        }
        return try await asOfNow(nodes)
    }

    /// Nodes with their present reachability, which the Raft group knows, and with their trust in the wanted roots,
    /// which the state knows. The status of a worker says if its certificate has expired by now.
    private func asOfNow(_ nodes: [Node]) async throws -> [Node] {
        let statuses = await api.operations.managerStatuses()
        let wanted = api.snapshot.all(ClusterSecrets.self).first.map(RootRotation.Wanted.init)
        let record = try wanted?.record()
        let now = api.now()
        return nodes.map { node in
            var node = node
            node.managerStatus = statuses[node.id]
            // Clients in Python look for the member, also where there are none.
            node.spec.labels = node.spec.labels ?? [:]
            if let wanted, let record, node.certificate?.matches(record) == true {
                node.description.tlsInfo = .init(trustRoot: wanted.roots.joined())
            }
            if let expiry = node.lockedOutAt, expiry <= now {
                node.status.message =
                    "its certificate expired at \(expiry). To let it return, run '\(node.rejoinCommand)'"
                node.status.reason = .certificateExpired
            }
            return node
        }
    }

    private func issueRejoinToken(_ request: HTTPRequest) async throws -> RejoinTokenResponse {
        let reference = try request.capture("id")
        let validity = try await request.decode(RejoinTokenRequest.self).validity.map { Duration.nanoseconds($0) }
        return try await api.update { transaction in
            let node = try transaction.snapshot.findNode(reference, prefersLive: false)
            return try RejoinPolicy.issue(
                for: node, validity: validity ?? RejoinGrant.defaultValidity, in: &transaction)
        }
    }

    private func update(_ request: HTTPRequest) async throws {
        let reference = try request.capture("id")
        let seen = try api.seenVersion(request)
        let spec = try await request.decode(NodeSpec.self)
        if let name = spec.name, !name.isEmpty { try ServiceValidation.checkName(name) }
        for feature in api.features() { try feature.check(spec) }
        let group = await api.operations.members()
        try await api.update { transaction in
            let view = try AccessView(transaction.snapshot, for: request)
            var node = try view.findNode(reference, for: .write)
            try api.check(node, isAt: seen)
            if spec.role != node.spec.role {
                try view.check(.admin, node)
                switch spec.role {
                case .manager: try NodeRoleChange.check(promotionOf: node, in: transaction.snapshot)
                case .worker:
                    let others = transaction.snapshot.all(Node.self).filter {
                        $0.spec.role == .manager && $0.id != node.id
                    }
                    try NodeRoleChange.check(demotionOf: node, managers: Set(others.map(\.id)), group)
                    try NodeRoleChange.check(demotionOf: node, asRelayOf: others)
                }
                node.wish(spec.role)
            }
            if let name = spec.name, !name.isEmpty, name != node.spec.name {
                try Self.check(name, isFreeFor: node, in: transaction.snapshot)
            }
            (node.spec, node.specBase) = (spec, node.version)
            if spec.availability != .drain { node.spec.labels?[Label.drainStopsAll.name] = nil }
            if spec.availability != .drain { node.spec.labels?[Label.availabilityAfterReboot.name] = nil }
            try view.check(.write, .node, with: spec.labels)
            try transaction.put(node)
        }
    }

    /// A name must find one node.
    private static func check(_ name: String, isFreeFor node: Node, in snapshot: Snapshot) throws(HTTPError) {
        let other = snapshot.all(Node.self).first { other in
            other.id != node.id && [other.spec.name, other.description.hostname].contains(name)
        }
        guard let other else { return }
        throw HTTPError(
            .conflict,
            "rpc error: code = AlreadyExists desc = the name \(name) belongs to the node \(other.id). Choose another name"
        )
    }

    private func remove(_ request: HTTPRequest) async throws {
        let force = request.query.flag("force")
        // A user who means the old entry of a host must not remove its present node.
        let node = try api.view(for: request).findNode(try request.capture("id"), for: .admin, prefersLive: false)
        let statuses = await api.operations.managerStatuses()
        if let status = statuses[node.id] {
            guard force else {
                throw HTTPError(
                    .badRequest,
                    "rpc error: code = FailedPrecondition desc = node \(node.id) is a cluster manager and is a member of "
                        + "the raft cluster. It must be demoted to worker before removal, or removed with --force",
                    reason: ErrorReason.stillAManager)
            }
            guard statuses.count > 1 else {
                throw HTTPError(
                    .badRequest, "rpc error: code = FailedPrecondition desc = node \(node.id) is the last manager")
            }
            guard status.leader != true else {
                throw HTTPError(
                    .badRequest,
                    "rpc error: code = FailedPrecondition desc = node \(node.id) is the leader. Remove it once another "
                        + "manager does")
            }
            try Self.checkQuorum(without: node.id, statuses)
            // The others do not depend on a relay that is lost already.
            if status.reachability == .reachable {
                let others = api.snapshot.all(Node.self) { $0.id != node.id && statuses[$0.id] != nil }
                try NodeRoleChange.check(demotionOf: node, asRelayOf: others)
            }
        } else if !force, node.status.state == .ready || node.status.isDoubted {
            throw HTTPError(
                .badRequest,
                "rpc error: code = FailedPrecondition desc = node \(node.id) is not down and can't be removed",
                reason: ErrorReason.stillRunning)
        }
        let places = await api.operations.members().filter { $0.nodeID == node.id }.map(\.place)
        // The state first: who is in it is to be in the group, and a leader after this one goes on from that.
        try await api.update { transaction in
            if let node = transaction.get(Node.self, node.id) {
                try AccessView(transaction.snapshot, for: request).check(.admin, node)
            }
            try CertificatePolicy.remove(node.id, in: &transaction)
        }
        for place in places { try await api.operations.removeMember(place: place) }
        try await ClusterVolumeRoutes(api: api).forget(nodeID: node.id, force: force)
    }

    /// Taking a member out is itself decided by a quorum, and must leave one.
    private static func checkQuorum(without nodeID: String, _ statuses: [String: ManagerStatus]) throws {
        let rest = statuses.filter { $0.key != nodeID }
        let reachable = rest.values.filter { $0.reachability == .reachable }.count
        guard reachable >= rest.count / 2 + 1 else {
            throw HTTPError(
                .badRequest,
                "rpc error: code = FailedPrecondition desc = removing \(nodeID) would leave \(reachable) of \(rest.count) "
                    + "managers reachable, which is not a majority")
        }
    }
}
