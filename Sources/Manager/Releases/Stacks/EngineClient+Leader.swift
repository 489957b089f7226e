import APIClient
import ControlAPI
import HTTP
import Model
import Planning
import Platform
import Store

extension EngineClient {
    /// A client of the leader's own routes, which checks each call against the present rights of a release's author.
    ///
    /// - Parameter mayWrite: asked before each change. The call is cancelled if it returns false.
    init(_ api: ClusterAPI, as author: ReleaseAuthor, mayWrite: @escaping @Sendable () -> Bool = { true }) {
        var headers = [ServiceRoutes.rolloutField: "1"]
        headers[AccessToken.callerField] = author.tokenID
        headers[CallerName.field] = author.name
        let router = api.router()
        self.init(peer: "the leader", headers: headers) { request in
            try Task.checkCancellation()
            guard request.method == .get || mayWrite() else { throw CancellationError() }
            if let end = author.tokenID.flatMap({ api.snapshot.get(AccessToken.self, $0) })?.expiresAt, end <= api.now()
            {
                throw Refusal(.forbidden, "Permission denied: the token is unknown or expired")
            }
            if let plan = api.planWithImage, request.path.hasSuffix("/cluster/services/plan") {
                return try await plan(request)
            }
            return try await router.respond(to: request)
        } unreachable: { error, _ in
            if error is CancellationError { return error }
            let answer = HTTPError(describing: error)
            return EngineError(status: answer.status.code, message: answer.message, reason: answer.reason)
        }
    }
}
