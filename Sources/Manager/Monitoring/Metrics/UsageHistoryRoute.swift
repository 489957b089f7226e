import Access
import Backups
import ControlAPI
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Store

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
        .read(request.query["of"] ?? "nodes" == "nodes" ? .node : .service, .byLabels)
    }

    /// A series of the answer, with the ID under which nodes keep it.
    private struct Subject {
        let id: String
        let keptID: String
        /// Nil for a node.
        var serviceID: String?
    }

    private func history(_ request: HTTPRequest) async throws -> UsageHistory {
        let (view, references) = (try api.view(for: request), request.query.values(of: "id"))
        guard (1...UsageHistory.Query.idLimit).contains(references.count) else {
            throw HTTPError(.badRequest, "give 'id' from 1 to \(UsageHistory.Query.idLimit) times")
        }
        let kind = request.query["of"] ?? "nodes"
        let subjects = try await subjects(kind, references, in: view).prefix(UsageHistory.Query.idLimit)
        let query = try Self.query(
            subjects.map(\.keptID), seconds: try request.query.integer("seconds") ?? Limits.defaultSeconds,
            until: try LogAnswer.instant(request.query["until"], "until"), at: api.now())
        let nodeIDs =
            kind == "nodes"
            ? Set(query.ids).sorted() : try await nodes(ofServices: subjects.compactMap(\.serviceID), in: view.snapshot)
        var (history, answers) = (UsageHistory(for: query), 0)
        await withTaskGroup(of: [UsageHistory.Series]?.self) { group in
            for id in nodeIDs.prefix(Limits.nodes) { group.addTask { try? await ask(id, query) } }
            for await case let part? in group {
                history.add(part, steps: query.steps)
                answers += 1
            }
        }
        history.computePercentiles()
        for (index, subject) in subjects.enumerated() { history.series[index].id = subject.id }
        history.missingNodes = answers < nodeIDs.count ? nodeIDs.count - answers : nil
        return history
    }

    private func subjects(_ kind: String, _ references: [String], in view: AccessView) async throws -> [Subject] {
        switch kind {
        case "nodes": return try references.map { try view.findNode($0).id }.map { Subject(id: $0, keptID: $0) }
        case "services":
            return try references.map { reference in
                // The state has no labels of a removed service, so it is for those who may read all services.
                let mayBeRemoved =
                    view.policy?.allows(.read, .service) != false && reference.utf8.count == Identifier.length
                let id =
                    mayBeRemoved
                    ? (try? view.find(Service.self, reference).id) ?? reference
                    : try view.find(Service.self, reference).id
                return Subject(id: id, keptID: id, serviceID: id)
            }
        case "routes":
            let routes = try await api.proxyStatus().plan.table.routes
            return try references.map { id in
                guard let serviceID = routes[id]?.serviceID,
                    view.isWhole || view.snapshot.get(Service.self, serviceID).map(view.shows) == true
                else { throw HTTPError(.notFound, "route \(id.prefix(300)) not found") }
                return Subject(id: id, keptID: UsageHistory.Query.id(ofRoute: id, of: serviceID), serviceID: serviceID)
            }
        case "data":
            return try references.map { try view.find(Service.self, $0) }.flatMap { service in
                let places = DataOverview(view, stack: service.spec.stack).places(written: [:]).filter {
                    $0.service == service.spec.name
                }
                return Set(places.compactMap(\.source)).sorted().map {
                    Subject(id: $0, keptID: UsageHistory.Query.id(ofPlace: $0), serviceID: service.id)
                }
            }
        default: throw HTTPError(.badRequest, "'of' must be nodes, services, routes or data, not '\(kind.prefix(60))'")
        }
    }

    /// The steps are those of a tier that reaches back far enough, or multiples of them. They begin at multiples of their length, so that a
    /// chart keeps its shape when it is read again.
    static func query(_ ids: [String], seconds: Int, until: Timestamp? = nil, at now: Timestamp) throws
        -> UsageHistory.Query
    {
        guard (60...UsageHistory.minutes * 60).contains(seconds) else {
            throw HTTPError(.badRequest, "'seconds' must be from 60 to \(UsageHistory.minutes * 60)")
        }
        let (minutes, present) = (seconds / 60, Int(now.seconds) / 60)
        let end = min(present, max(0, until.map { (Int($0.seconds) + 59) / 60 } ?? present))
        let least = (minutes - 1) / UsageHistory.Query.stepLimit + 1
        // A coarser tier is read faster, and is taken if it is at most twice as coarse as needed.
        let tiers = UsageHistory.tiers.filter { $0.reach >= present - end + minutes }.map(\.step)
        let step = tiers.last { $0 <= 2 * least } ?? tiers.first ?? 60
        let length = (least + step - 1) / step * step
        let (steps, last) = (max(1, minutes / length), (end - 1) / length)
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
        guard let node = api.snapshot.get(Node.self, nodeID), let client = api.client(of: node) else {
            return nil
        }
        return try await withTimeLimit(Limits.answer, on: api.clock) {
            try await client.callNode(.post, UsageHistory.Query.path, json: query).decode([UsageHistory.Series].self)
        }
    }
}

extension UsageHistory {
    /// Replaces the durations that the nodes have given by their percentiles, rounded to tenths of a millisecond.
    mutating func computePercentiles() {
        for index in series.indices {
            guard let durations = series[index].durations.take() else { continue }
            for (figure, share) in [(Figure.duration50, 0.5), (.duration95, 0.95), (.duration99, 0.99)] {
                series[index][figure] = durations.map { $0?.percentile(share).map { ($0 * 10).rounded() / 10 } }
            }
        }
    }

    /// Adds the part of one node, rounded to thousandths. Series of another length, and values that no measurement gives, are ignored.
    mutating func add(_ part: [Series], steps: Int) {
        for index in series.indices {
            guard let added = part.first(where: { $0.id == series[index].id }) else { continue }
            if let durations = added.durations, durations.count == steps {
                series[index].durations = zip(series[index].durations ?? Array(repeating: nil, count: steps), durations)
                    .map { sum, counts in
                        guard let counts else { return sum }
                        var sum = sum ?? DurationCounts()
                        sum.add(counts)
                        return sum
                    }
            }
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
