internal import Platform

/// The first byte of a binary message. docs/design/formats.md has the layouts.
private enum Kind: UInt8 {
    case logBatch = 1
    case heartbeat, taskStatuses, assignments, assignmentChanges, networksApplied
}

extension AgentMessage {
    /// The binary form; nil if the message is sent as JSON.
    public func bytes() throws -> [UInt8]? {
        var writer = ByteWriter(reserving: 256)
        switch self {
        case .logBatch(let batch): return batch.encoded
        case .heartbeat(let sessionID, let clock):
            writer.integer(Kind.heartbeat.rawValue)
            writer.string(sessionID)
            writer.optional(clock) { $0.time($1) }
        case .taskStatuses(let updates):
            writer.integer(Kind.taskStatuses.rawValue)
            try writer.list(updates) { writer, update in
                writer.string(update.taskID)
                try StatusRecord(update.status).write(to: &writer)
            }
        case .networksApplied(let revision):
            writer.integer(Kind.networksApplied.rawValue)
            writer.integer(revision)
        default: return nil
        }
        return writer.bytes
    }

    /// Reads what `bytes()` has written, and throws on anything else.
    public init(bytes: [UInt8]) throws {
        var reader = RecordReader(bytes)
        switch Kind(rawValue: try reader.integer()) {
        case .logBatch:
            self = .logBatch(try LogBatch(decoding: bytes))
            return
        case .heartbeat: self = try .heartbeat(sessionID: reader.string(), clock: reader.optional { try $0.time() })
        case .taskStatuses:
            self = .taskStatuses(
                try reader.list { try TaskStatusUpdate(taskID: $0.string(), status: StatusRecord(from: &$0).status) })
        case .networksApplied: self = .networksApplied(revision: try reader.integer())
        default: throw MalformedRecord.malformed("no message of an agent")
        }
        try reader.expectEnd()
    }
}

extension ManagerMessage {
    /// The binary form; nil if the message is sent as JSON.
    public func bytes() throws -> [UInt8]? {
        var writer = ByteWriter(reserving: 1_000)
        switch self {
        case .heartbeat(let period):
            writer.integer(Kind.heartbeat.rawValue)
            writer.integer(period)
        case .assignments(var set):
            writer.integer(Kind.assignments.rawValue)
            try writer.tasks(exchange(&set.tasks, with: []))
            writer.data(try JSON.encode(set))
        case .assignmentChanges(var changes):
            writer.integer(Kind.assignmentChanges.rawValue)
            try writer.tasks(exchange(&changes.updatedTasks, with: []))
            writer.integer(changes.sequence)
            let networks = changes.networkChanges.take()
            let hasMore = changes != AssignmentChanges(sequence: changes.sequence)
            writer.optional(hasMore ? try JSON.encode(changes) : nil) { $0.data($1) }
            try writer.optional(networks) { try $0.networkChanges($1) }
        default: return nil
        }
        return writer.bytes
    }

    /// Reads what `bytes()` has written, and throws on anything else.
    public init(bytes: [UInt8]) throws {
        var reader = RecordReader(bytes)
        switch Kind(rawValue: try reader.integer()) {
        case .heartbeat: self = .heartbeat(periodNanoseconds: try reader.integer())
        case .assignments:
            let tasks = try reader.tasks()
            var set = try JSON.decode(AssignmentSet.self, from: reader.data())
            set.tasks = tasks
            self = .assignments(set)
        case .assignmentChanges:
            let (tasks, sequence) = try (reader.tasks(), reader.integer(UInt64.self))
            let more = try reader.optional { try JSON.decode(AssignmentChanges.self, from: $0.data()) }
            var changes = more ?? AssignmentChanges(sequence: sequence)
            changes.updatedTasks = tasks
            changes.networkChanges = try reader.optional { try $0.networkChanges() }
            self = .assignmentChanges(changes)
        default: throw MalformedRecord.malformed("no message of a manager")
        }
        try reader.expectEnd()
    }
}

extension ByteWriter {
    fileprivate mutating func networkChanges(_ changes: NetworkStateChanges) throws {
        var rest = changes
        rest.sharedNetworks = []
        integer(rest.base)
        integer(rest.revision)
        let hasMore = rest != NetworkStateChanges(base: rest.base, revision: rest.revision)
        optional(hasMore ? try JSON.encode(rest) : nil) { $0.data($1) }
        try list(changes.sharedNetworks) { $0.raw(try $1.bytes()) }
    }

    fileprivate mutating func tasks(_ tasks: [ClusterTask]) throws {
        var encoder = TaskRecord.Encoder()
        try list(tasks) { writer, task in
            writer.integer(task.version.index)
            writer.data(try encoder.encode(task))
        }
    }
}

extension RecordReader {
    fileprivate mutating func networkChanges() throws -> NetworkStateChanges {
        let (base, revision) = try (integer(UInt64.self), integer(UInt64.self))
        let rest = try optional { try JSON.decode(NetworkStateChanges.self, from: $0.data()) }
        var changes = rest ?? NetworkStateChanges(base: base, revision: revision)
        changes.sharedNetworks = try list(SharedNetworkChanges.read)
        return changes
    }

    fileprivate mutating func tasks() throws -> [ClusterTask] {
        var decoder = TaskRecord.Decoder()
        return try list { reader in
            let version = try reader.integer(UInt64.self)
            return try decoder.decode(reader.data(), version: version).task
        }
    }
}
