public import HTTP

/// Keeps a caller without `admin` from reaching the node. The gate puts the limit into the request, because only the handler knows the
/// container as it will run, and the handler may be on another node.
public struct ReachLimit: Sendable {
    /// The header that carries the limit. Its value says what the caller lacks, such as `token ci lacks admin of container`.
    public static let field = "X-Martlet-Reach-Limit"

    /// For callers that may reach the node, and for tasks, which the leader has checked.
    public static let unlimited = ReachLimit(lack: nil)

    private let lack: String?

    private init(lack: String?) { self.lack = lack }

    /// The limit of a request that has passed the gate.
    public init(_ request: HTTPRequest) { self.init(lack: request.headers[Self.field]) }

    /// Refuses any reach if the caller is limited.
    ///
    /// - Throws: `HTTPError` 403 that names the first way to the node.
    public func check(_ reach: [NodeReach]) throws(HTTPError) {
        guard let lack, let first = reach.first else { return }
        throw HTTPError(.forbidden, "Permission denied: \(lack), which is needed for \(first)")
    }
}
