import Access
import ControlAPI
import Dispatcher
import HTTP
import Model
import Planning
import Platform
import Store

/// `GET /cluster/data`. The query's `stack` narrows the list. Docker has no such route.
struct DataRoutes: Sendable {
    private enum Limits {
        static let nodesAtOnce = 32
        /// A node reads all files that its containers have written.
        static let count: Duration = .seconds(10)
    }

    let api: ClusterAPI
    let request: HTTPRequest

    static func register(in leader: inout LeaderRoutes) {
        leader.get("/cluster/data", .read(.volume, .byLabels)) { try await Self(api: $0, request: $1).list() }
    }

    private func list() async throws -> HTTPResponse {
        let view = try api.view(for: request)
        let archives = ArchiveOverview(view.snapshot, api.operations.usage.reports, at: api.now())
        let overview = DataOverview(view, stack: request.query["stack"], archives: archives)
        return try .json(overview.places(written: await written(on: overview.nodeIDs)))
    }

    /// The bytes that containers have written to their own files. Those of a node that does not answer in time are missing.
    private func written(on nodeIDs: Set<String>) async -> [String: Int64] {
        let clients = nodeIDs.sorted().compactMap { api.snapshot.get(Node.self, $0) }.compactMap(api.client)
        return await withTaskGroup(of: [String: Int64]?.self) { [time = api.clock] tasks in
            var written: [String: Int64] = [:]
            for (number, client) in clients.enumerated() {
                if number >= Limits.nodesAtOnce, let answer = await tasks.next() { written.merge(answer ?? [:]) { $1 } }
                tasks.addTask {
                    try? await withTimeLimit(Limits.count, on: time) {
                        try await client.callNode(.get, DataPlace.writtenPath, json: nil).decode([String: Int64].self)
                    }
                }
            }
            for await answer in tasks { written.merge(answer ?? [:]) { $1 } }
            return written
        }
    }
}
