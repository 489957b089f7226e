package import HTTP
import Model
package import Planning
package import Store

extension AccessView {
    /// As the caller of a request sees it.
    package init(_ snapshot: Snapshot, for request: HTTPRequest) throws(Refusal) {
        try self.init(snapshot, tokenID: request.headers[AccessToken.callerField])
    }
}
