import Access
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

/// The routes below `/cluster/logs`: the search in the logs that nodes keep, the histogram of its hits, and their removal.
struct KeptLogRoutes: Sendable {
    private struct Histogram: Encodable {
        let start: Timestamp
        let stepSeconds: Double
        let counts: [Int]
        let warnings: [String]?

        enum CodingKeys: String, CodingKey {
            case start = "Start"
            case stepSeconds = "StepSeconds"
            case counts = "Counts"
            case warnings = "Warnings"
        }
    }

    private static let defaultSteps = 60

    let api: ClusterAPI
    let request: HTTPRequest

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/logs", .read(.service, .byLabels)) { try Self(api: $0, request: $1).search() }
        leader.get("/cluster/logs/histogram", .read(.service, .byLabels)) {
            try await Self(api: $0, request: $1).histogram()
        }
        leader.delete("/cluster/logs", .write(.service, .byLabels, reach: .never)) {
            try await Self(api: $0, request: $1).remove()
        }
    }

    private func search() throws -> HTTPResponse {
        let searcher = try searcher(for: LogSearch(request.query, as: api.view(for: request)))
        let body = HTTPBody.stream { writer in
            let warnings = try await searcher.run { lines in
                // This throws once the caller's token is gone.
                _ = try api.view(for: request)
                try await writer.write(Self.encode(lines))
            }
            if !warnings.isEmpty { try await writer.write(Self.encode(warnings.map { ["Warning": $0] })) }
        }
        return HTTPResponse(.ok, headers: ["Content-Type": "application/x-ndjson"], body: body)
    }

    private func histogram() async throws -> HTTPResponse {
        var search = try LogSearch(request.query, as: api.view(for: request))
        let (until, steps) = (
            search.until ?? api.now(), try LogSearch.number("steps", in: 1...LogSearch.stepLimit, request.query)
        )
        guard let since = search.since, since < until else {
            throw HTTPError(.badRequest, "a histogram needs a 'since' before its end")
        }
        search.until = until
        search.steps = steps ?? Self.defaultSteps
        let (counts, warnings) = await searcher(for: search).count()
        return try .json(
            Histogram(
                start: since, stepSeconds: (until - since).seconds / Double(counts.count), counts: counts,
                warnings: warnings.isEmpty ? nil : warnings))
    }

    /// Answers with the names of the nodes that remove the logs later, when they are back.
    private func remove() async throws -> HTTPResponse {
        guard let stack = request.query["stack"], !stack.isEmpty else {
            throw HTTPError(.badRequest, "give the 'stack' whose logs are to be removed")
        }
        let later = try await LogRemovalLoop(api: api).remove(of: stack, as: api.view(for: request).policy)
        return try .json(["Later": later.map(api.snapshot.hostname).sorted()])
    }

    /// Any node may have had a task. If there are too many to ask, those with tasks of the wanted services come first.
    private func searcher(for search: LogSearch) -> LogSearcher {
        let snapshot = api.snapshot
        var nodes = snapshot.all(Node.self) { !$0.status.hasLeft }
        if nodes.count > LogSearcher.nodeLimit {
            var used = Set<String>()
            for service in snapshot.all(Service.self) {
                let owner = LogOwner(
                    serviceID: service.id, service: service.name ?? "", labels: service.spec.labels ?? [:],
                    isOfRoutes: search.isOfRoutes)
                if search.covers(owner) {
                    snapshot.taskSet(ofService: service.id).each { used.insert($0.nodeID ?? "") }
                }
            }
            nodes = nodes.filter { used.contains($0.id) } + nodes.filter { !used.contains($0.id) }
        }
        return LogSearcher(api, search, on: nodes)
    }

    private static func encode(_ objects: [some Encodable]) throws -> [UInt8] {
        try objects.reduce(into: []) { $0 += try JSON.encode($1) + [UInt8(ascii: "\n")] }
    }
}
