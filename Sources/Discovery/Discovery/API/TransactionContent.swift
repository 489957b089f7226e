public import HTTP

/// What a transaction is about, for whoever checks rights.
public struct TransactionContent: Sendable {
    /// What is done with one key, or with all that begin so.
    public struct KeyUse: Sendable {
        public let key: String
        public let isTree: Bool
        public let isRead: Bool
    }

    public let keys: [KeyUse]
    /// Whether it has operations on nodes, services or checks.
    public let concernsCatalog: Bool
}

extension DiscoveryAPI {
    /// - Parameter body: that of `PUT /v1/txn`.
    /// - Throws: `HTTPError` 400 or 413 for what is no transaction.
    public static func content(ofTransaction body: [UInt8]) throws(HTTPError) -> TransactionContent {
        let request = try TransactionRequest(parsing: body)
        let keys = request.operations.map { operation in
            TransactionContent.KeyUse(
                key: String(decoding: operation.key, as: UTF8.self), isTree: operation.verb.isTree,
                isRead: operation.verb.isRead)
        }
        return TransactionContent(keys: keys, concernsCatalog: !request.catalog.isEmpty)
    }
}
