import DockerAPI
package import HTTP
import Platform

extension HTTPClient {
    /// Sends a request of the leader to a node, and returns the whole answer.
    ///
    /// - Throws: `HTTPError` with the node's status and message.
    package func callNode(_ method: HTTPMethod, _ target: String, json: (any Encodable & Sendable)?) async throws
        -> HTTPResponse
    {
        let headers: HTTPHeaders = ["Content-Type": "application/json"]
        let body = HTTPBody(try json.map { try JSON.encode($0) } ?? [])
        let response = try await send(HTTPRequest(method, target, headers: headers, body: body))
        let bytes = try await response.body.collect(upTo: HTTPJSON.defaultLimit)
        guard response.status.code >= 300 else {
            return HTTPResponse(response.status, headers: headers, body: HTTPBody(bytes))
        }
        let answer = try? HTTPJSON.decode([String: String].self, from: bytes)
        throw HTTPError(
            response.status, answer?["message"] ?? "the node responds with status \(response.status)",
            reason: answer?["reason"].flatMap(ErrorReason.init(rawValue:)))
    }
}
