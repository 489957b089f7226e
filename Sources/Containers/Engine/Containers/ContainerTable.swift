import Platform

/// The node's containers by ID. Each change is saved, and shown to the callers that wait for one.
///
/// It belongs to `ContainerEngine`, and is used only on that actor.
final class ContainerTable {
    /// Gets the changed record, or nil after its removal. Returns true when it needs no more changes.
    typealias Observer = (ContainerRecord?) -> Bool

    private let store: ContainerStore
    private var records: [String: ContainerRecord]
    /// The waiting callers, by container ID and ticket.
    private var observers: [String: [UInt64: Observer]] = [:]
    private var lastTicket: UInt64 = 0
    private let log = Logger("containers")

    init(path: String) throws {
        store = try ContainerStore.open(path)
        records = Dictionary(try store.all().map { ($0.id, $0) }) { first, _ in first }
    }

    subscript(id: String) -> ContainerRecord? { records[id] }

    /// All containers, in no order.
    var all: some Collection<ContainerRecord> { records.values }

    /// Finds a container by ID, name, alias or unique prefix of its ID.
    ///
    /// - Parameter byAlias: false for a removal. An alias may be the short ID of an exited container that had the slot before.
    func find(_ name: String, byAlias: Bool = true) throws(EngineError) -> ContainerRecord {
        if let record = records[name] { return record }
        let plain = name.hasPrefix("/") ? String(name.dropFirst()) : name
        if let record = all.first(where: { $0.name == plain }) { return record }
        let aliased = all.filter { byAlias && $0.specification.alias == plain && ($0.isAlive || $0.state == .starting) }
        if let record = aliased.max(by: { $0.createdAt < $1.createdAt }) { return record }
        let matches = plain.isEmpty ? [] : all.filter { $0.id.hasPrefix(plain) }
        guard matches.count <= 1 else {
            throw EngineError(.invalid, "the ID prefix \(plain) matches several containers")
        }
        guard let record = matches.first else { throw ContainerEngine.missing(plain) }
        return record
    }

    /// Adds a new container. It is saved before anything is made for it, so that a crash leaves nothing unknown.
    func insert(_ record: ContainerRecord) throws {
        do { try store.save(record) } catch {
            try? store.remove(record.id)
            throw error
        }
        records[record.id] = record
    }

    /// Replaces a record. A write that fails is logged and tried again with the next one: the change has happened all the same.
    ///
    /// - Parameter isSaved: false for a change that need not survive the daemon.
    func replace(_ record: ContainerRecord, isSaved: Bool = true) {
        records[record.id] = record
        if isSaved { write(record.id) { try store.save(record) } }
        observers[record.id] = observers[record.id]?.filter { !$0.value(record) }
    }

    func remove(_ id: String) {
        records[id] = nil
        write(id) { try store.remove(id) }
        for observer in (observers.removeValue(forKey: id) ?? [:]).values { _ = observer(nil) }
    }

    private func write(_ id: String, _ body: () throws -> Void) {
        do { try body() } catch {
            log.error("cannot save the record of a container", ["container": id, "error": "\(error)"])
        }
    }

    // MARK: Observers

    /// Calls the observer now, and after each change until it returns true. Returns a ticket for `dismiss` if it goes on waiting.
    func observe(_ id: String, _ observer: @escaping Observer) -> UInt64? {
        guard !observer(records[id]), records[id] != nil else { return nil }
        lastTicket += 1
        observers[id, default: [:]][lastTicket] = observer
        return lastTicket
    }

    /// Drops an observer; returns whether it was still waiting.
    func dismiss(_ ticket: UInt64, of id: String) -> Bool { observers[id]?.removeValue(forKey: ticket) != nil }

    /// Whether a caller waits for a change of the container.
    func isObserved(_ id: String) -> Bool { observers[id]?.isEmpty == false }
}
