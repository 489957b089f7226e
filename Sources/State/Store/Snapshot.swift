public import Model

/// The whole state as of one revision: a value that stays as it is, cheap to take and to keep.
public struct Snapshot: Sendable {
    /// How many transactions were applied; objects carry the one that wrote them last.
    public internal(set) var revision: UInt64 = 0
    let schema: Schema
    var tables: [Table]
    /// In the order of `schema.parts`.
    var parts: [any StatePart]

    init(schema: Schema) {
        self.schema = schema
        self.tables = schema.tables.map(Table.init)
        self.parts = schema.parts.map { $0.init() }
    }

    /// The part of that type, as of this revision; programmer error where it is not registered.
    public func part<Part: StatePart>(_ type: Part.Type) -> Part {
        guard let index = schema.partIndex(type), let part = parts[index] as? Part else {
            preconditionFailure("part \(Part.name) is not registered")
        }
        return part
    }

    /// The part of that type; nil if the schema does not have it.
    package func registeredPart<Part: StatePart>(_ type: Part.Type) -> Part? {
        schema.partIndex(type).flatMap { parts[$0] as? Part }
    }

    /// The object of that id.
    public func get<Object: ClusterObject>(_ type: Object.Type, _ id: String) -> Object? {
        tables[position(of: type)].row(id).map { TableSchema.typed($0, type).object }
    }

    /// What `body` takes of the object of that id; the rest of it is not copied.
    public func read<Object: ClusterObject, Value>(
        _ type: Object.Type, _ id: String, _ body: (Object) -> Value
    ) -> Value? {
        tables[position(of: type)].row(id).map { body(TableSchema.typed($0, type).object) }
    }

    /// Whether there is an object of that id; nothing of it is copied.
    public func has<Object: ClusterObject>(_ type: Object.Type, _ id: String) -> Bool {
        tables[position(of: type)].row(id) != nil
    }

    /// All of the table's objects, sorted by id.
    public func all<Object: ClusterObject>(_ type: Object.Type) -> [Object] {
        table(type).rows.map { TableSchema.typed($0.row, type).object }
    }

    /// The objects that `isIncluded` takes, sorted by id; the others are not copied.
    public func all<Object: ClusterObject>(_ type: Object.Type, where isIncluded: (Object) -> Bool) -> [Object] {
        var objects: [Object] = []
        for entry in table(type).rows {
            let row = TableSchema.typed(entry.row, type)
            if isIncluded(row.object) { objects.append(row.object) }
        }
        return objects
    }

    /// Whether `isWanted` takes any of the table's objects.
    public func contains<Object: ClusterObject>(_ type: Object.Type, where isWanted: (Object) -> Bool) -> Bool {
        table(type).rows.contains { isWanted(TableSchema.typed($0.row, type).object) }
    }

    /// How many objects the table has.
    public func count<Object: ClusterObject>(_ type: Object.Type) -> Int { table(type).rows.count }

    /// Names this state of the table: as long as it is the same, no object came, went or changed. It may be another where none did.
    public func stamp<Object: ClusterObject>(of type: Object.Type) -> UInt64 { table(type).rows.stamp }

    /// The objects of that name (case does not matter), sorted by id; at most one where names are unique.
    public func named<Object: ClusterObject>(_ type: Object.Type, _ name: String) -> [Object] {
        table(type).rows(named: name).map { TableSchema.typed($0.row, type).object }
    }

    /// The objects whose id begins so, sorted; at most `limit`.
    public func withIDPrefix<Object: ClusterObject>(_ type: Object.Type, _ prefix: String, limit: Int) -> [Object] {
        var found: [Object] = []
        for entry in table(type).rows.values(from: prefix) {
            guard entry.key.hasPrefix(prefix), found.count < limit else { break }
            found.append(TableSchema.typed(entry.row, type).object)
        }
        return found
    }

    /// The objects that the index has under the key, sorted by id.
    public func indexed<Object: ClusterObject>(_ type: Object.Type, by index: String, _ key: String) -> [Object] {
        table(type).rows(in: index, under: key).map { TableSchema.typed($0.row, type).object }
    }

    /// Sorted by id.
    public func tasks(ofService id: String) -> [ClusterTask] { indexed(ClusterTask.self, by: TaskIndex.service, id) }

    /// The same without copies, for readers that need few of them.
    public func taskSet(ofService id: String) -> TaskSet {
        TaskSet(rows: tables[position(of: ClusterTask.self)].rows(in: TaskIndex.service, under: id))
    }

    /// Nodes that are managers, or were or will be, sorted by id. There may be ten thousand others.
    public var managers: [Node] { indexed(Node.self, by: NodeIndex.role, NodeIndex.manager) }

    /// The versions of the service that are kept, oldest first.
    public func versions(ofService id: String) -> [ServiceVersion] {
        indexed(ServiceVersion.self, by: VersionIndex.service, id).sorted { $0.number < $1.number }
    }

    /// Sorted by id.
    public func tasks(onNode id: String) -> [ClusterTask] { indexed(ClusterTask.self, by: TaskIndex.node, id) }

    /// The same as one value, which tells at once whether anything about them has changed since an earlier one.
    public func taskSet(onNode id: String) -> TaskSet {
        TaskSet(rows: tables[position(of: ClusterTask.self)].rows(in: TaskIndex.node, under: id))
    }

    /// The tasks of each node that has any, sorted by the ids of the nodes.
    public var taskSetsByNode: some Sequence<(nodeID: String, tasks: TaskSet)> {
        table(ClusterTask.self).groups(in: TaskIndex.node).lazy.map { (nodeID: $0.key, tasks: TaskSet(rows: $0.rows)) }
    }

    /// The tasks with a node on each network, sorted by the ids of the networks. Those that share the network of another task are under
    /// an empty id.
    public var taskSetsByNetwork: some Sequence<(networkID: String, tasks: TaskSet)> {
        table(ClusterTask.self).groups(in: TaskIndex.network).lazy.map {
            (networkID: $0.key, tasks: TaskSet(rows: $0.rows))
        }
    }

    /// The tasks on the network that have a node.
    public func taskSet(onNetwork id: String) -> TaskSet {
        TaskSet(rows: table(ClusterTask.self).rows(in: TaskIndex.network, under: id))
    }

    /// Tasks without a node, by service, each service's sorted by id.
    public var waitingTasks: [ClusterTask] {
        newTasks + servicesWithPendingTasks.flatMap { pendingTasks(ofService: $0).tasks }
    }

    /// Tasks without addresses, sorted by id.
    public var newTasks: [ClusterTask] { indexed(ClusterTask.self, by: TaskIndex.waiting, TaskIndex.unallocated) }

    /// The ids of services with tasks, sorted; some may be gone.
    public var servicesWithTasks: [String] { table(ClusterTask.self).keys(in: TaskIndex.service) }

    /// The ids of services with tasks that wait for a node, sorted.
    public var servicesWithPendingTasks: [String] {
        table(ClusterTask.self).keys(in: TaskIndex.waiting).filter { $0 != TaskIndex.unallocated }
    }

    /// Tasks of the service that wait for a node.
    public func pendingTasks(ofService id: String) -> TaskSet {
        TaskSet(rows: table(ClusterTask.self).rows(in: TaskIndex.waiting, under: id))
    }

    /// The rows of the table, for what follows them from state to state.
    func rows<Object: ClusterObject>(of type: Object.Type) -> SortedMap<Table.Entry> { table(type).rows }

    func table<Object: ClusterObject>(_ type: Object.Type) -> Table { tables[position(of: type)] }

    /// Where the table of that type is among `tables`; programmer error where it is not registered.
    func position<Object: ClusterObject>(of type: Object.Type) -> Int {
        guard let index = schema.tableIndex(type) else {
            preconditionFailure("table \(Object.table) is not registered")
        }
        return index
    }
}
