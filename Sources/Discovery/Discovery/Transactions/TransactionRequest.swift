import HTTP

/// The operations that a client asks for by `PUT /v1/txn`: on keys, and on what is registered in the catalog.
struct TransactionRequest {
    enum Limits {
        static let operations = 128
        /// Of the JSON, values in base64.
        static let bodyBytes = 1 << 20
        static let sessionBytes = 255
    }

    /// One element of the body: what to do with a key, a node, a service or a check.
    private struct Item: Decodable {
        struct Change: Decodable {
            var verb: String?
            var key: String?
            var value: String?
            var flags: UInt64?
            var index: UInt64?
            var session: String?

            enum CodingKeys: String, CodingKey {
                case verb = "Verb"
                case key = "Key"
                case value = "Value"
                case flags = "Flags"
                case index = "Index"
                case session = "Session"
            }
        }

        var change: Change?
        var node: CatalogOperation.NodeItem?
        var service: CatalogOperation.ServiceItem?
        var check: CatalogOperation.CheckItem?

        enum CodingKeys: String, CodingKey {
            case change = "KV"
            case node = "Node"
            case service = "Service"
            case check = "Check"
        }
    }

    /// Operations on keys.
    let operations: [TransactionOperation]
    /// Where each of these stands in the request.
    let places: [Int]
    let catalog: [CatalogOperation]

    var isReadOnly: Bool { operations.allSatisfy(\.verb.isRead) && catalog.allSatisfy(\.verb.isRead) }
    /// Whether there is no telling how much it reads.
    var readsTrees: Bool { operations.contains { $0.verb == .getTree } }

    /// - Throws: `HTTPError` 400 or 413 that says which operation is wrong.
    init(parsing body: [UInt8]) throws(HTTPError) {
        let items = try RequestJSON.peek([Item].self, into: body)
        guard items.count <= Limits.operations else {
            throw HTTPError(
                .contentTooLarge,
                "Transaction contains too many operations (\(items.count) > \(Limits.operations))")
        }
        var operations: [TransactionOperation] = []
        var places: [Int] = []
        var catalog: [CatalogOperation] = []
        for (index, item) in items.enumerated() {
            do {
                if let node = item.node {
                    catalog.append(try CatalogOperation(node, at: index))
                } else if let service = item.service {
                    catalog.append(try CatalogOperation(service, at: index))
                } else if let check = item.check {
                    catalog.append(try CatalogOperation(check, at: index))
                } else {
                    operations.append(try Self.operation(item))
                    places.append(index)
                }
            } catch {
                throw HTTPError(error.status, "operation \(index): \(error.message)")
            }
        }
        (self.operations, self.places, self.catalog) = (operations, places, catalog)
    }

    private static func operation(_ item: Item) throws(HTTPError) -> TransactionOperation {
        guard let change = item.change else {
            throw HTTPError(
                .badRequest, "an operation must be one of KV, Node, Service and Check: {\"KV\":{\"Verb\":...}}")
        }
        let text = change.verb ?? ""
        guard let verb = TransactionOperation.Verb(text: text) else {
            let verbs = TransactionOperation.Verb.allCases.map(\.text).joined(separator: ", ")
            throw HTTPError(.badRequest, "unknown verb '\(text)'. Verbs are \(verbs)")
        }
        let key = change.key ?? ""
        if verb.isTree { try KeyValueRoutes.checkLength(key) } else { try KeyValueRoutes.check(key) }
        var operation = TransactionOperation(verb: verb, key: Array(key.utf8))
        operation.flags = change.flags ?? 0
        operation.index = change.index ?? 0
        operation.session = change.session ?? ""
        guard operation.session.utf8.count <= Limits.sessionBytes else {
            throw HTTPError(.badRequest, "'session' is longer than \(Limits.sessionBytes) bytes")
        }
        if let value = change.value {
            guard let bytes = Base64.decode(value) else { throw HTTPError(.badRequest, "'value' is not base64") }
            guard bytes.count <= KeyValueRoutes.Limits.valueBytes else {
                throw HTTPError(
                    .contentTooLarge, "the value is larger than \(KeyValueRoutes.Limits.valueBytes) bytes")
            }
            operation.value = bytes
        }
        return operation
    }
}
