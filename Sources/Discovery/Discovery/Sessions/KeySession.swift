import Platform
import Store

/// A client that may hold keys. While it is there it is alive: what ends it also lets go of its keys.
struct KeySession: TreeElement, Equatable {
    /// The effect of a session's end on its keys.
    enum Behavior: UInt8, Sendable {
        case release = 1
        case delete = 2

        var text: String { self == .release ? "release" : "delete" }
    }

    var id: String
    var name = ""
    /// The name of the node it lives on.
    var node = ""
    var behavior = Behavior.release
    /// As its client spelled it; empty if it does not end by itself.
    var ttlText = ""
    /// Zero where it does not end by itself.
    var ttl = Duration.zero
    /// How long nobody gets its keys after its end.
    var lockDelay = Duration.zero
    /// Health checks of its node that it depends on, by their IDs.
    var checks: [String] = []
    /// The same of services on its node.
    var serviceChecks: [String] = []
    /// Nil unless a task has created it.
    var owner: SessionOwner?
    /// The revisions that made and changed it.
    var create: UInt64 = 0
    var modify: UInt64 = 0

    private static let format: UInt8 = 1
    /// The same with the checks of services at its end.
    private static let formatWithServiceChecks: UInt8 = 2
    /// Format 2, followed by the owner.
    private static let formatWithOwner: UInt8 = 3

    /// The oldest format that holds all of it.
    private var rowFormat: UInt8 {
        if owner != nil { return Self.formatWithOwner }
        return serviceChecks.isEmpty ? Self.format : Self.formatWithServiceChecks
    }

    /// Checks besides its node's own health. Sessions that end by them came after the first version.
    var otherChecks: [String] { checks.filter { $0 != CatalogCheck.nodeHealth } + serviceChecks }

    /// `format u8, id, name, node, behavior u8, TTL text, TTL ns i64, delay ns i64, checks (u16 count), create u64,
    /// modify u64`, from format 2 on checks of services (u16 count), and in format 3 the owner's task ID, node ID and prefix;
    /// strings after their u32 length.
    var row: [UInt8] {
        var writer = ByteWriter()
        writer.integer(rowFormat)
        for text in [id, name, node] { writer.string(text) }
        writer.integer(behavior.rawValue)
        writer.string(ttlText)
        writer.integer(ttl.nanoseconds)
        writer.integer(lockDelay.nanoseconds)
        Self.write(checks, to: &writer)
        writer.integer(create)
        writer.integer(modify)
        if rowFormat >= Self.formatWithServiceChecks { Self.write(serviceChecks, to: &writer) }
        if let owner {
            for text in [owner.taskID, owner.nodeID, owner.prefix] { writer.string(text) }
        }
        return writer.bytes
    }

    private static func write(_ checks: [String], to writer: inout ByteWriter) {
        writer.integer(UInt16(clamping: checks.count))
        for check in checks.prefix(Int(UInt16.max)) { writer.string(check) }
    }

    init(id: String) { self.id = id }

    var treeKey: String { id }
    static func precedes(_ left: String, _ right: String) -> Bool { left < right }

    init(row: [UInt8]) throws {
        var reader = ByteReader(row[...])
        let format: UInt8 = try reader.integer()
        guard (Self.format...Self.formatWithOwner).contains(format) else {
            throw StoreError(.unknownKind, "a session has an unknown format")
        }
        id = try reader.string()
        name = try reader.string()
        node = try reader.string()
        guard let behavior = Behavior(rawValue: try reader.integer()) else {
            throw StoreError(.malformed, "session \(id) has an unknown behavior")
        }
        self.behavior = behavior
        ttlText = try reader.string()
        ttl = .nanoseconds(try reader.integer(Int64.self))
        lockDelay = .nanoseconds(try reader.integer(Int64.self))
        for _ in 0..<(try reader.integer(UInt16.self)) { checks.append(try reader.string()) }
        create = try reader.integer()
        modify = try reader.integer()
        guard format >= Self.formatWithServiceChecks else { return }
        for _ in 0..<(try reader.integer(UInt16.self)) { serviceChecks.append(try reader.string()) }
        guard format == Self.formatWithOwner else { return }
        owner = SessionOwner(taskID: try reader.string(), nodeID: try reader.string(), prefix: try reader.string())
    }

    /// Makes it the session of a task. It then depends on the task instead of the node's health, because a task runs on while its node
    /// is silent. Its other checks are among those that the task has registered.
    mutating func bind(to owner: SessionOwner) {
        let scope = TaskScope(taskID: owner.taskID)
        self.owner = owner
        checks = checks.filter { $0 != CatalogCheck.nodeHealth }.map(scope.stored)
        serviceChecks = serviceChecks.map(scope.stored)
    }
}

/// A key that nobody may lock for a while, because its holder's session ended.
struct LockDelay: TreeElement, Equatable {
    var key: [UInt8]
    /// The revision at which the session ended.
    var revision: UInt64
    var delay: Duration

    /// `format u8, revision u64, delay ns i64`.
    var row: [UInt8] {
        var writer = ByteWriter()
        writer.integer(UInt8(1))
        writer.integer(revision)
        writer.integer(delay.nanoseconds)
        return writer.bytes
    }

    var treeKey: ArraySlice<UInt8> { key[...] }
    static func precedes(_ left: ArraySlice<UInt8>, _ right: ArraySlice<UInt8>) -> Bool {
        KeyOrder.isBefore(left, right)
    }

    init(key: [UInt8], revision: UInt64, delay: Duration) {
        self.key = key
        self.revision = revision
        self.delay = delay
    }

    init(key: [UInt8], row: [UInt8]) throws {
        var reader = ByteReader(row[...])
        guard try reader.integer(UInt8.self) == 1 else {
            throw StoreError(.unknownKind, "a lock delay has an unknown format")
        }
        self.key = key
        revision = try reader.integer()
        delay = .nanoseconds(try reader.integer(Int64.self))
    }
}
