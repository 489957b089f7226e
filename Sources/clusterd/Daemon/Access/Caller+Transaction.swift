import Discovery
import HTTP
import Model

extension Caller {
    static let transactionPath = "/v1/txn"

    /// A transaction reads and changes several keys, and services beside them, which its path does not tell. The body is whole then.
    ///
    /// - Throws: `HTTPError` 403 for one who may not do all of it, 413 for more than such a body may have.
    func checkTransaction(_ request: inout HTTPRequest) async throws {
        guard request.path == Self.transactionPath, case .policy(let policy) = right else { return }
        let body = try await request.body.collect(upTo: DiscoveryAPI.transactionBytes)
        request.body = HTTPBody(body)
        let content = try DiscoveryAPI.content(ofTransaction: body)
        for use in content.keys {
            let access: AccessPolicy.Access = use.isRead ? .read : .write
            guard !policy.allows(access, .key, key: use.key, isSingle: !use.isTree) else { continue }
            throw HTTPError(
                .forbidden,
                "Permission denied: \(self) lacks \(access.rawValue) permission on key '\(use.key.prefix(200))'")
        }
        guard content.concernsCatalog, !policy.allows(.write, .catalog) else { return }
        throw HTTPError(.forbidden, "Permission denied: \(self) lacks write permission on catalog")
    }
}
