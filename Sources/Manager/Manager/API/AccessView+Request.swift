internal import HTTP
internal import Model
internal import Store

extension AccessView {
    /// As the caller of a request sees it.
    init(_ snapshot: Snapshot, for request: HTTPRequest) throws(Refusal) {
        try self.init(snapshot, tokenID: request.headers[AccessToken.callerField])
    }
}
