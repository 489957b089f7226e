import Access
import HTTP
import Model
import Planning
import Platform

/// `POST /cluster/nodes/ID/diagnosis/STEP`: passes a step of `clusterctl doctor` on to a node.
enum DiagnosisRoute {
    private static let requestLimit = 1 << 20

    static func register(in leader: inout LeaderRoutes) {
        let rights = RouteRights.admin(.cluster, .all)
        leader.post("/cluster/nodes/{id}/diagnosis/send", rights) { try await forward($1, step: "send", in: $0) }
        leader.post("/cluster/nodes/{id}/diagnosis/reach", rights) { try await forward($1, step: "reach", in: $0) }
        leader.post("/cluster/nodes/{id}/diagnosis/{step}", rights.unaudited) {
            try await forward($1, step: try $1.capture("step"), in: $0)
        }
    }

    private static func forward(_ request: HTTPRequest, step: String, in api: ClusterAPI) async throws -> HTTPResponse {
        guard step.utf8.allSatisfy(\.isLowercaseLetter) else { throw HTTPError(.notFound, "page not found") }
        let node = try api.view(for: request).findNode(try request.capture("id"))
        guard let client = api.client(of: node) else {
            throw HTTPError(.conflict, "node \(node.description.hostname) is down")
        }
        let body = HTTPBody(try await request.body.collect(upTo: requestLimit))
        let headers: HTTPHeaders = ["Content-Type": "application/json"]
        let response = try await client.send(HTTPRequest(.post, "/diagnosis/\(step)", headers: headers, body: body))
        let answer = try await response.body.collect(upTo: HTTPJSON.defaultLimit)
        return HTTPResponse(response.status, headers: headers, body: HTTPBody(answer))
    }
}
