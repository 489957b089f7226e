internal import Access
internal import HTTP
internal import Model
internal import Platform
internal import Store

/// `GET /cluster/usage/history`: asks the nodes for the figures that they keep, and adds them up.
struct UsageHistoryRoute: Sendable {
    private enum Limits {
        /// The nodes that are asked for one answer.
        static let nodes = 100
        static let answer: Duration = .seconds(3)
        static let defaultSeconds = 3_600
    }

    let api: ClusterAPI

    static func register(in leader: inout LeaderRoutes) {
        leader.on(.get, "/cluster/usage/history", rights: rights(for:)) { try .json(await Self(api: $0).history($1)) }
    }

    private static func rights(for request: HTTPRequest) -> RouteRights {
        .read(request.query["of"] == "services" ? .service : .node, .byLabels)
    }

    private func history(_ request: HTTPRequest) async throws -> UsageHistory {
        let (view, references) = (try api.view(for: request), request.query.values(of: "id"))
        guard (1...UsageHistory.Query.idLimit).contains(references.count) else {
            throw HTTPError(.badRequest, "give 'id' from 1 to \(UsageHistory.Query.idLimit) times")
        }
        let (ids, nodeIDs): ([String], [String])
        switch request.query["of"] ?? "nodes" {
        case "nodes":
            ids = try references.map { try view.findNode($0).id }
            nodeIDs = Set(ids).sorted()
        case "services":
            ids = try references.map { try view.find(Service.self, $0).id }
            nodeIDs = try await nodes(ofServices: ids, in: view.snapshot)
        case let other: throw HTTPError(.badRequest, "'of' must be nodes or services, not '\(other.prefix(60))'")
        }
        let query = try Self.query(
            ids, seconds: try request.query.integer("seconds") ?? Limits.defaultSeconds, at: api.now())
        var (history, answers) = (UsageHistory(for: query), 0)
        await withTaskGroup(of: [UsageHistory.Series]?.self) { group in
            for id in nodeIDs.prefix(Limits.nodes) { group.addTask { try? await ask(id, query) } }
            for await case let part? in group {
                history.add(part, steps: query.steps)
                answers += 1
            }
        }
        history.missingNodes = answers < nodeIDs.count ? nodeIDs.count - answers : nil
        return history
    }

    /// The steps are whole minutes, and begin at multiples of their length, so that a chart keeps its shape when it is read again.
    static func query(_ ids: [String], seconds: Int, at now: Timestamp) throws -> UsageHistory.Query {
        guard (60...UsageHistory.minutes * 60).contains(seconds) else {
            throw HTTPError(.badRequest, "'seconds' must be from 60 to \(UsageHistory.minutes * 60)")
        }
        let minutes = seconds / 60
        let length = (minutes - 1) / UsageHistory.Query.stepLimit + 1
        let (steps, last) = (minutes / length, (Int(now.seconds) / 60 - 1) / length)
        return UsageHistory.Query(
            ids: ids, firstMinute: (last - steps + 1) * length, minutesPerStep: length, steps: steps)
    }

    /// In a small cluster all nodes, because any may have had a task. In a large one, those with tasks in the state and those with a proxy.
    private func nodes(ofServices ids: [String], in snapshot: Snapshot) async throws -> [String] {
        if snapshot.count(Node.self) <= Limits.nodes { return snapshot.all(Node.self) { !$0.status.hasLeft }.map(\.id) }
        var nodes = Set<String>()
        for id in ids { snapshot.taskSet(ofService: id).each { if let node = $0.nodeID { nodes.insert(node) } } }
        let plan = try await api.proxyStatus().plan
        return nodes.sorted()
            + (ids.contains { plan.services[$0] != nil } ? plan.nodeIDs.subtracting(nodes).sorted() : [])
    }

    private func ask(_ nodeID: String, _ query: UsageHistory.Query) async throws -> [UsageHistory.Series]? {
        guard let node = api.snapshot.get(Node.self, nodeID), let client = api.client(of: node, having: .history) else {
            return nil
        }
        return try await withTimeLimit(Limits.answer, on: api.clock) {
            try await client.callNode(.post, UsageHistory.Query.path, json: query).decode([UsageHistory.Series].self)
        }
    }
}

extension UsageHistory {
    /// Adds the part of one node, rounded to thousandths. Series of another length, and values that no measurement gives, are ignored.
    mutating func add(_ part: [Series], steps: Int) {
        for index in series.indices {
            guard let added = part.first(where: { $0.id == series[index].id }) else { continue }
            for figure in Figure.allCases {
                guard let values = added[figure], values.count == steps else { continue }
                series[index][figure] = zip(series[index][figure] ?? Array(repeating: nil, count: steps), values).map {
                    sum, value in
                    guard let value, (0...1e18).contains(value) else { return sum }
                    return (((sum ?? 0) + value) * 1_000).rounded() / 1_000
                }
            }
        }
    }
}
