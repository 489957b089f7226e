import HTTP
import Store

/// A transaction's operations on the catalog, done one after the other on copies, each seeing what those before it did. What comes out is
/// replicated: the changes, and what they depend on.
struct CatalogTransaction {
    /// An entry that was read, with its row at that time; nil if there was none.
    struct Condition: Sendable, Equatable {
        var id: [UInt8]
        var row: [UInt8]?
    }

    private(set) var changes: [CatalogChange] = []
    private(set) var conditions: [Condition] = []
    private(set) var failures: [TransactionResult.Failure] = []
    private let snapshot: Snapshot
    private let registered: CatalogState
    private var state: CatalogState
    private var catalog: Catalog

    /// - Parameter catalog: shows at least what the snapshot does.
    init(_ snapshot: Snapshot, _ catalog: Catalog) {
        (self.snapshot, self.catalog) = (snapshot, catalog)
        registered = snapshot.part(CatalogState.self)
        state = registered
    }

    mutating func run(_ operations: [CatalogOperation]) {
        for operation in operations {
            if let what = run(operation) { failures.append(.init(operation: operation.place, what: what)) }
        }
    }

    /// Runs one operation. Returns the error, if there is one.
    private mutating func run(_ operation: CatalogOperation) -> String? {
        let record = operation.record
        let known = catalog.index(of: record)
        if operation.verb.isRead || operation.verb.isConditional {
            let place = CatalogState.place(of: record)
            conditions.append(Condition(id: CatalogState.id(of: place), row: registered.row(at: place)))
        }
        let name = record.transactionName
        if operation.verb.isRead { return known == nil ? "\(name) doesn't exist" : nil }
        if operation.verb.isConditional, known ?? 0 != operation.index {
            return "failed to \(operation.verb == .cas ? "set" : "delete") \(name), index is stale"
        }
        let change: CatalogChange =
            operation.verb.isRemoval
            ? Self.removal(of: record) : .put(record)
        do {
            guard let change = try LeaderCatalogWriter.take(change, into: &state, catalog, snapshot) else { return nil }
            catalog.apply([change], at: catalog.revision + 1)
            changes.append(change)
            return nil
        } catch {
            return HTTPError(describing: error).message
        }
    }

    static func removal(of record: CatalogRecord) -> CatalogChange {
        switch record {
        case .node(let node): .removeNode(node.name)
        case .service(let service): .removeService(node: service.node, id: service.id)
        case .check(let check): .removeCheck(node: check.node, id: check.id)
        }
    }
}

extension CatalogRecord {
    /// In Consul's words.
    var transactionName: String {
        switch self {
        case .node(let node): "node \"\(node.name)\""
        case .service(let service): "service \"\(service.id)\" on node \"\(service.node)\""
        case .check(let check): "check \"\(check.id)\" on node \"\(check.node)\""
        }
    }
}

extension Catalog {
    /// Index of the entry's last change, as answers show it; nil if there is none of its name.
    fileprivate func index(of record: CatalogRecord) -> UInt64? {
        switch record {
        case .node(let node): nodeRecord(named: node.name)?.modifyIndex
        case .service(let service): instance(onNode: service.node, id: service.id)?.modifyIndex
        case .check(let check):
            // Checks have that of their node with all that is on it.
            self.check(onNode: check.node, id: check.id).map { _ in index(of: .node(check.node)) }
        }
    }
}

extension CatalogJSON {
    /// Writes a transaction's answer about an entry: nothing if it is gone.
    func writeResult(of record: CatalogRecord, in catalog: Catalog, to json: inout JSONWriter) {
        switch record {
        case .node(let wanted):
            guard let node = catalog.nodeRecord(named: wanted.name) else { return }
            json.object { json in
                json.name("Node")
                write(node.node, index: node.index, to: &json)
            }
        case .service(let wanted):
            guard let instance = catalog.instance(onNode: wanted.node, id: wanted.id) else { return }
            json.object { json in
                json.name("Service")
                writeNodeService(instance, to: &json)
            }
        case .check(let wanted):
            guard let check = catalog.check(onNode: wanted.node, id: wanted.id) else { return }
            let index = catalog.index(of: .node(wanted.node))
            json.object { json in
                json.name("Check")
                write(check, index: (index, index), to: &json)
            }
        }
    }
}
