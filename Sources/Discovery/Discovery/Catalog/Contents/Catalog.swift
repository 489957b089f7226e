internal import Platform

/// All nodes, services and checks that are known at one revision: a value, cheap to copy and to change, also with 100,000 instances.
/// Names of nodes and services are looked up without regard to ASCII case.
public struct Catalog: Sendable {
    /// Of the last change.
    public internal(set) var revision: UInt64 = 0
    var nodeTree = OrderedTree<CatalogTrees.Node>()
    var serviceTree = OrderedTree<CatalogTrees.Service>()
    var instanceCount = 0
    var checkTree = OrderedTree<CatalogTrees.Check>()
    var addresses = OrderedTree<CatalogTrees.Address>()
    /// The prepared queries, which find instances in it.
    public private(set) var queries = PreparedQueries()
    /// When what a topic is about changed last.
    var indexes = Indexes()

    struct Indexes {
        var nodes: UInt64 = 0
        var services: UInt64 = 0
        var checks: UInt64 = 0
        var queries: UInt64 = 0
        /// When the last service that is gone went: that of all that are not there.
        var goneService: UInt64 = 0
        var goneNode: UInt64 = 0
    }

    public init() {}

    // MARK: Nodes

    /// In the order of their names.
    public var nodes: [CatalogNode] { nodeTree.map { $0.record.node } }

    /// The node of that name.
    public func node(named name: String) -> CatalogNode? { nodeTree.find(CatalogName(name))?.record.node }

    /// The node of that ID. Goes through all of them unless the node has the name that is expected.
    public func node(id: String, expecting name: String? = nil) -> CatalogNode? {
        if let node = name.flatMap(node(named:)), node.id == id { return node }
        var found: CatalogNode?
        nodeTree.visit {
            if $0.record.node.id == id { found = $0.record.node }
            return found == nil
        }
        return found
    }

    /// Nodes whose own address it is.
    public func nodes(at address: String) -> [CatalogNode] {
        let address = CatalogName(address: address)
        return addresses.all(below: address).compactMap { entry in
            entry.treeKey.third.text.isEmpty ? nodeTree.find(entry.treeKey.second)?.record.node : nil
        }
    }

    // MARK: Services

    /// Each with the tags of all its instances, sorted.
    public var services: [(name: String, tags: [String])] { serviceTree.map { ($0.name, $0.tags.keys.sorted()) } }

    /// Calls `body` with each instance, in the order of nodes and IDs.
    func eachInstance(_ body: (InstanceRecord) -> Void) {
        nodeTree.visit { node in
            node.instances.visit {
                body($0.record)
                return true
            }
            return true
        }
    }

    /// A node, with its instance of that ID if it has one.
    func find(instance id: CatalogName, on name: CatalogName) -> (node: NodeRecord, instance: InstanceRecord?)? {
        nodeTree.find(name).map { ($0.record, $0.instances.find(id)?.record) }
    }

    /// In the order of nodes and IDs.
    public func instances(of service: String) -> [CatalogInstance] {
        serviceTree.find(CatalogName(service))?.instances.map { CatalogInstance($0.record) } ?? []
    }

    /// In the order of their IDs.
    public func instances(onNode name: String) -> [CatalogInstance] {
        nodeTree.find(CatalogName(name))?.instances.map { CatalogInstance($0.record) } ?? []
    }

    /// Instances that have the address for themselves, and not from their node.
    public func instances(at address: String) -> [CatalogInstance] {
        addresses.all(below: CatalogName(address: address)).compactMap { entry in
            guard !entry.treeKey.third.text.isEmpty else { return nil }
            return find(instance: entry.treeKey.third, on: entry.treeKey.second)?.instance.map { CatalogInstance($0) }
        }
    }

    /// The instance of that ID on that node.
    public func instance(onNode name: String, id: String) -> CatalogInstance? {
        find(instance: CatalogName(exactly: id), on: CatalogName(name))?.instance.map { CatalogInstance($0) }
    }

    // MARK: Checks

    /// The node's own first, then those of its instances.
    public func checks(ofNode name: String) -> [CatalogCheck] {
        guard let node = nodeTree.find(CatalogName(name)) else { return [] }
        return node.record.checks + node.instances.map { $0.record.checks }.joined()
    }

    /// Checks of the service's instances, not those of their nodes.
    public func checks(ofService name: String) -> [CatalogCheck] {
        instances(of: name).flatMap(\.record.checks)
    }

    /// The check of that ID on that node, whatever it is about.
    public func check(onNode name: String, id: String) -> CatalogCheck? {
        guard let node = nodeTree.find(CatalogName(name))?.record else { return nil }
        return find(check: CatalogName(exactly: id), on: node)?.check
    }

    /// The check of that ID, and its instance unless it is about the node.
    func find(check id: CatalogName, on node: NodeRecord) -> (check: CatalogCheck, instance: InstanceRecord?)? {
        let isWanted = { (check: CatalogCheck) in CatalogName(exactly: check.id) == id }
        if let check = node.checks.first(where: isWanted) { return (check, nil) }
        let indexed = checkTree.find(CatalogPlace(first: node.key, second: id))?.serviceID
        guard let serviceID = indexed ?? id.text.after(bytes: CatalogCheck.usualPrefix).map(String.init),
            let record = find(instance: CatalogName(exactly: serviceID), on: node.key)?.instance
        else { return nil }
        return record.checks.first(where: isWanted).map { ($0, record) }
    }

    /// All checks that stand so, or all; goes through everything.
    public func checks(in status: CatalogCheck.Status?) -> [CatalogCheck] {
        var found: [CatalogCheck] = []
        func add(_ checks: [CatalogCheck]) {
            for check in checks where status == nil || check.status == status { found.append(check) }
        }
        nodeTree.visit {
            add($0.record.checks)
            return true
        }
        eachInstance { add($0.checks) }
        return found
    }

    // MARK: Changes

    /// Takes the queries as they are at that revision.
    ///
    /// - Returns: whether they were others before.
    @discardableResult
    public mutating func replace(queries: PreparedQueries, at revision: UInt64) -> Bool {
        guard queries != self.queries else { return false }
        self.queries = queries
        self.revision = max(revision, self.revision)
        indexes.queries = self.revision
        return true
    }

    /// Of the last change of what the topic is about, removals included. It never goes back, and is at least 1.
    public func index(of topic: CatalogTopic) -> UInt64 {
        let index =
            switch topic {
            case .all: revision
            case .nodes: indexes.nodes
            case .services: indexes.services
            case .checks: indexes.checks
            case .queries: indexes.queries
            case .service(let name): serviceTree.find(CatalogName(name))?.index ?? indexes.goneService
            case .node(let name): nodeTree.find(CatalogName(name))?.index ?? indexes.goneNode
            }
        return max(1, index)
    }

    /// The changes that turn an empty catalog into this one, but for its queries.
    public var allChanges: [CatalogChange] {
        var changes: [CatalogChange] = []
        changes.reserveCapacity((nodeTree.count + instanceCount) * 2)
        nodeTree.visit { node in
            changes.append(.put(.node(node.record.node)))
            changes += node.record.checks.map { .put(.check($0)) }
            return true
        }
        eachInstance { instance in
            changes.append(.put(.service(instance.service)))
            changes += instance.checks.map { .put(.check($0)) }
        }
        return changes
    }
}
