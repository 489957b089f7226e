import APIClient
import HTTP
import Platform

/// The keys of a lock, as `consul lock` has them. A lock for one command is the key `PREFIX/.lock`, which its holder's session holds.
/// For several it is a `Semaphore`.
struct LockKeys: Sendable, Equatable {
    /// The flags by which Consul's clients mark a key as a lock.
    static let flags: UInt64 = 0x2ddc_cbc0_58a5_0c18
    /// Commands at a time.
    static let greatestLimit = 1000

    let prefix: String
    let limit: Int

    /// - Parameter prefix: with or without a slash at its end.
    init(prefix: String, limit: Int) {
        var prefix = prefix[...]
        while prefix.utf8.last == UInt8(ascii: "/") { prefix = prefix[..<prefix.utf8.index(before: prefix.endIndex)] }
        self.prefix = String(prefix)
        self.limit = limit
    }

    /// The key of the lock itself.
    var root: String { prefix + "/.lock" }

    /// The key of a session that has a place in a semaphore.
    func key(of session: String) -> String { "\(prefix)/\(session)" }

    /// Whether the key is a lock for one command.
    static func isLock(_ entry: KeyValueStore.Entry) -> Bool { entry.raw["Flags"]?.integer == Int64(flags) }
}

/// The description of a lock's holder in the value of its key.
struct LockNote: Codable, Sendable, Equatable {
    /// `host1, process 4711`.
    var holder: String
    /// Commands at a time, as the holder understands it.
    var limit: Int
    /// Which place it has among these.
    var slot: Int?

    enum CodingKeys: String, CodingKey {
        case holder = "Holder"
        case limit = "Limit"
        case slot = "Slot"
    }
}

/// The keys of a lock as they were at one time.
struct LockReading: Sendable, Equatable {
    struct Slot: Sendable, Equatable {
        /// The session that holds it.
        var session: String?
        /// Revision of the lock's last change, which is higher for each later holder.
        var revision: UInt64 = 0
        /// Nil from other programs.
        var note: LockNote?

        init(session: String? = nil, revision: UInt64 = 0, note: LockNote? = nil) {
            (self.session, self.revision, self.note) = (session, revision, note)
        }

        init(_ entry: KeyValueStore.Entry) {
            session = entry.session
            revision = UInt64(max(0, entry.modify))
            note = try? HTTPJSON.decode(LockNote.self, from: entry.value)
        }
    }

    var index: UInt64
    var slots: [Int: Slot] = [:]
    /// A key of this lock that something else uses.
    var foreignKey: String?

    func holder(of slot: Int) -> String? { slots[slot]?.session }

    init(index: UInt64, slots: [Int: Slot] = [:]) {
        self.index = index
        self.slots = slots
    }

    /// - Parameter entries: what begins with `LockKeys.root`; for a semaphore all below its prefix.
    init(index: UInt64, _ entries: [KeyValueStore.Entry], of keys: LockKeys) {
        self.index = index
        if keys.limit > 1 {
            let semaphore = Semaphore(entries, of: keys)
            (slots, foreignKey) = (semaphore.places, semaphore.foreignKey)
            return
        }
        guard let entry = entries.first(where: { $0.key.hasSameBytes(as: keys.root) }) else { return }
        slots[1] = Slot(entry)
        if LockKeys.isLock(entry) { return }
        let state = Semaphore.isOne(entry) ? try? HTTPJSON.decode(Semaphore.State.self, from: entry.value) : nil
        if let state, let holder = state.holders?.keys.min() {
            // Several commands share it.
            slots[1] = Slot(session: holder, note: LockNote(holder: "session \(holder)", limit: state.limit))
        } else {
            foreignKey = entry.key
        }
    }
}
