/// Fields of answers beyond the records themselves.
extension Catalog {
    /// In the order of their names.
    var nodeRecords: [NodeRecord] {
        var records: [NodeRecord] = []
        records.reserveCapacity(nodeTree.count)
        nodeTree.visit {
            records.append($0.record)
            return true
        }
        return records
    }

    /// The name of a node that a client names in any letter case, or by its ID; nil if there is none.
    func nodeName(_ given: String) -> String? { (node(named: given) ?? node(id: given))?.name }

    func nodeRecord(named name: String) -> NodeRecord? { nodeTree.find(CatalogName(name))?.record }

    /// Whether it has more than that many entries.
    func hasMore(than entries: Int) -> Bool { nodeTree.count + instanceCount > entries }
}

extension NodeRecord {
    var index: (create: UInt64, modify: UInt64) { (createIndex, modifyIndex) }
}

extension CatalogInstance {
    var nodeIndex: (create: UInt64, modify: UInt64) { record.node.index }
}
