import Access
import Dispatcher
import HTTP
import Model
import NetworkPolicy
import Planning
import Platform
import Store

/// `/cluster/network`: the cluster's own policy, explanations, and the connections that policies have denied or recorded.
struct PolicyRoutes: Sendable {
    private enum Limits {
        /// The nodes that are asked for one answer.
        static let nodes = 1_000
        static let answer: Duration = .seconds(3)
    }

    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/network/policy", .read(.service, .byLabels)) { api, _ in
            try .json(api.snapshot.policySettings)
        }
        leader.post("/cluster/network/policy", .admin(.cluster, .all)) { api, request in
            try await Self(api: api).update(request.decode(PolicySettings.self))
            return HTTPResponse(.ok)
        }
        leader.get("/cluster/network/explain", .read(.service, .byLabels)) { api, request in
            let question = ConnectionQuestion(try api.view(for: request))
            return try .json(question.explain(from: request.query["from"] ?? "", to: request.query["to"] ?? ""))
        }
        leader.get("/cluster/network/unlisted", .read(.service, .byLabels)) {
            try .json(await Self(api: $0).unlisted($1))
        }
    }

    private func update(_ settings: PolicySettings) async throws {
        guard settings.blocked.count <= PolicyLabels.ruleLimit else {
            throw HTTPError(.badRequest, "at most \(PolicyLabels.ruleLimit) address ranges can be blocked")
        }
        try await api.update { transaction in
            let snapshot = transaction.snapshot
            guard var cluster = snapshot.all(Cluster.self).first else {
                throw HTTPError(.serviceUnavailable, "the cluster is still being created. Try again in a moment")
            }
            cluster.networkPolicy = settings == PolicySettings() ? nil : settings
            try PolicyScope(of: [], in: snapshot, isWholeCluster: cluster.networkPolicy != nil).checkNodes(in: snapshot)
            try transaction.put(cluster)
        }
    }

    /// The query's `service` or `stack` selects the connections. For a stack, the answer has a suggestion.
    private func unlisted(_ request: HTTPRequest) async throws -> UnlistedReport {
        let (view, stack) = (try api.view(for: request), request.query["stack"])
        let shown = view.all(Service.self)
        let one = try request.query["service"].map { [try view.find(Service.self, $0)] }
        let chosen = one ?? shown.filter { stack == nil || $0.spec.stack == stack }
        if let stack, chosen.isEmpty { throw HTTPError(.notFound, "stack \(stack.prefix(80)) not found") }
        guard view.snapshot.hasPolicies else { return UnlistedReport() }

        var report = await askNodes(of: view.snapshot)
        func peers(_ services: [Service]) -> Set<String> {
            Set(services.map { "\(PolicyPeer.service($0.name ?? ""))" })
        }
        let (selected, visible, readsAll) = (peers(chosen), peers(shown), view.policy?.allows(.read, .service) ?? true)
        if one != nil || stack != nil || !readsAll {
            report.connections.removeAll { !selected.contains($0.client) && !selected.contains($0.server) }
        }
        for index in report.connections.indices where !readsAll {
            for end in [\UnlistedConnection.client, \.server]
            where !visible.contains(report.connections[index][keyPath: end]) {
                switch PolicyPeer(report.connections[index][keyPath: end]) {
                case .service, .container: report.connections[index][keyPath: end] = UnlistedConnection.hidden
                default: break
                }
            }
        }
        if stack != nil, let policies = PolicyPlan(view.snapshot).policies {
            let labels = chosen.filter { !$0.spec.isOneTimeCommand }.map {
                ($0.name ?? "", policies.suggestedLabels(for: policies[$0.id], from: report.connections))
            }
            report.suggestion = Dictionary(labels.filter { !$0.1.isEmpty }) { first, _ in first }
        }
        return report
    }

    private func askNodes(of snapshot: Snapshot) async -> UnlistedReport {
        let nodes = snapshot.all(Node.self) { $0.has(.bridgeFiltering) && !$0.status.hasLeft }
        let clients = nodes.prefix(Limits.nodes).compactMap { api.client(of: $0) }
        let answers = await clients.mapSideBySide { [clock = api.clock] client in
            try await withTimeLimit(Limits.answer, on: clock) {
                try await client.callNode(.get, UnlistedConnection.nodePath, json: nil).decode(
                    [UnlistedConnection].self)
            }
        }.compactMap { try? $0.get() }
        var (ledger, report) = (ConnectionLedger(), UnlistedReport())
        ledger.add(answers.flatMap { $0.prefix(ConnectionLedger.limit) })
        (report.connections, report.missingNodes) = (ledger.connections, nodes.count - answers.count)
        return report
    }
}
