import APIClient
import FoundationEssentials
import HTTP
import Platform

/// A lock for several commands at a time, as Consul's clients keep it. `PREFIX/.lock` lists the sessions that have a place, and each of
/// these sessions holds a key of its own, `PREFIX/SESSION`. One that holds it no more has lost its place.
///
/// Source: Consul, api/semaphore.go.
struct Semaphore: Sendable {
    /// The value of `PREFIX/.lock`.
    struct State: Codable, Sendable {
        var limit: Int
        var holders: [String: Bool]?

        enum CodingKeys: String, CodingKey {
            case limit = "Limit"
            case holders = "Holders"
        }
    }

    /// The flags by which Consul's clients mark keys of semaphores.
    static let flags: UInt64 = 0xe0f6_9a2b_aa41_4de0

    let keys: LockKeys
    /// Places of the semaphore and their living holders.
    private(set) var places: [Int: LockReading.Slot] = [:]
    /// Sessions that are listed and alive.
    private var alive: [String] = []
    /// Sessions that are listed and over.
    private var dead: [String] = []
    /// Whether a session holds the key of the list: then it is none.
    private var isLocked = false
    /// The revision of `PREFIX/.lock`; 0 where it is not there.
    private(set) var version: Int64 = 0
    /// A key of the lock that something else uses.
    private(set) var foreignKey: String?

    /// - Parameter entries: all below `PREFIX/`.
    init(_ entries: [KeyValueStore.Entry], of keys: LockKeys) {
        self.keys = keys
        var state = State(limit: keys.limit)
        if let entry = entries.first(where: { $0.key.hasSameBytes(as: keys.root) }) {
            version = entry.modify
            if Self.isOne(entry) {
                if let known = try? HTTPJSON.decode(State.self, from: entry.value) {
                    state = known
                } else if !entry.value.isEmpty {
                    foreignKey = entry.key
                }
            } else if !LockKeys.isLock(entry) {
                foreignKey = entry.key
            } else if entry.session != nil {
                // A lock for one command.
                places[1] = LockReading.Slot(entry)
                isLocked = true
            }
        }
        takePlaces(of: state, entries)
    }

    private mutating func takePlaces(of state: State, _ entries: [KeyValueStore.Entry]) {
        let holders = Set(entries.compactMap(\.session))
        let own = Dictionary(entries.map { ($0.key, $0) }) { first, _ in first }
        var unplaced: [LockReading.Slot] = []
        for session in (state.holders ?? [:]).keys.sorted() {
            guard holders.contains(session) else {
                dead.append(session)
                continue
            }
            alive.append(session)
            var slot = own[keys.key(of: session)].map { LockReading.Slot($0) } ?? .init()
            let place = slot.note?.slot
            slot.session = session
            slot.note = LockNote(holder: slot.note?.holder ?? "session \(session)", limit: state.limit, slot: place)
            if let place, place > 0, places[place] == nil { places[place] = slot } else { unplaced.append(slot) }
        }
        // Consul's clients do not number them.
        var place = 1
        for slot in unplaced {
            while places[place] != nil { place += 1 }
            places[place] = slot
        }
    }

    /// Whether the key is a semaphore's. The number does not fit into a signed one.
    static func isOne(_ entry: KeyValueStore.Entry) -> Bool { entry.raw["Flags"] == .number(Double(flags)) }

    // MARK: Changes, each a transaction

    /// Gives the session a place; nil if none is free.
    ///
    /// A place whose holder is over is free once the session may hold the former holder's key, which is after its lock delay.
    func taking(_ place: Int, for session: String, _ note: LockNote) throws -> [Operation]? {
        guard !isLocked, places[place] == nil, places.count < keys.limit else { return nil }
        var operations: [Operation] = []
        var former = dead
        while !former.isEmpty, places.count + former.count >= keys.limit {
            // Whoever is refused tries another place, and so another one of these.
            let key = keys.key(of: former.remove(at: place % former.count))
            operations += [Operation("lock", key, session: session), Operation("delete", key)]
            // More do not fit into a transaction; the others are next.
            if operations.count >= 100 { break }
        }
        var note = note
        note.slot = place
        return operations + [
            Operation("lock", keys.key(of: session), try JSON.encode(note), session: session),
            try list(alive + former + [session]),
        ]
    }

    /// Takes the session's place away; nil if it has none.
    func leaving(_ session: String) throws -> [Operation]? {
        guard alive.contains(session) else { return nil }
        let others = alive.filter { $0 != session } + dead
        let list =
            others.isEmpty ? Operation("delete-cas", keys.root, index: version) : try list(others)
        return [list, Operation("delete", keys.key(of: session))]
    }

    private func list(_ holders: [String]) throws -> Operation {
        let state = State(limit: keys.limit, holders: Dictionary(holders.map { ($0, true) }) { first, _ in first })
        return Operation("cas", keys.root, try JSON.encode(state), index: version)
    }

    /// One operation of `PUT /v1/txn`.
    struct Operation: Encodable, Sendable {
        struct Change: Encodable, Sendable {
            var verb: String
            var key: String
            var value: String
            var flags: UInt64
            var index: Int64
            var session: String

            enum CodingKeys: String, CodingKey {
                case verb = "Verb"
                case key = "Key"
                case value = "Value"
                case flags = "Flags"
                case index = "Index"
                case session = "Session"
            }
        }

        var change: Change

        enum CodingKeys: String, CodingKey { case change = "KV" }

        init(
            _ verb: String, _ key: String, _ value: [UInt8] = [], index: Int64 = 0, session: String = "",
            flags: UInt64 = Semaphore.flags
        ) {
            change = Change(
                verb: verb, key: key, value: Data(value).base64EncodedString(), flags: flags, index: index,
                session: session)
        }
    }
}
