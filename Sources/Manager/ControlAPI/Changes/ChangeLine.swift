import Model

/// One line of the stream of changes (docs/design/dashboard.md).
enum ChangeLine: Sendable {
    /// Objects of one kind that are new or changed, and the IDs of those that are gone.
    struct Objects<Object: Encodable & Sendable>: Sendable {
        var set: [Object] = []
        var removed: [String] = []
    }

    /// How far the snapshot has come.
    enum Mark: String, Encodable, Sendable { case overview, complete }

    case nodes(Objects<Node>)
    case services(Objects<Service>)
    case releases(Objects<StackRelease>)
    case tasks(Objects<TaskSummary>)
    case mark(Mark)
    /// Kinds whose objects have changed, and which the stream does not carry.
    case stale([AccessPolicy.Kind])
    /// A node ID; empty while there is no leader.
    case leader(String)
}

extension ChangeLine: Encodable {
    private enum Key: String, CodingKey {
        case kind = "Kind"
        case set = "Set"
        case removed = "Removed"
        case mark = "Mark"
        case stale = "Stale"
        case leader = "Leader"
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        func add<Object>(_ kind: String, _ objects: Objects<Object>) throws {
            try container.encode(kind, forKey: .kind)
            if !objects.set.isEmpty { try container.encode(objects.set, forKey: .set) }
            if !objects.removed.isEmpty { try container.encode(objects.removed, forKey: .removed) }
        }
        switch self {
        case .nodes(let nodes): try add("node", nodes)
        case .services(let services): try add("service", services)
        case .releases(let releases): try add("release", releases)
        case .tasks(let tasks): try add("task", tasks)
        case .mark(let mark): try container.encode(mark, forKey: .mark)
        case .stale(let kinds): try container.encode(kinds, forKey: .stale)
        case .leader(let id): try container.encode(id, forKey: .leader)
        }
    }
}
