import Model
import Store

/// One thing that can be read, and waited for. Equal ones have equal answers from the same state.
enum DiscoveryRead: Hashable, Sendable {
    /// One key, its value as it is where `isRaw`.
    case entry([UInt8], isRaw: Bool)
    /// All keys that begin so, with their values.
    case entries(prefix: [UInt8], rights: CatalogRights = .all)
    /// Their names, each once up to the first separator behind the prefix.
    case keys(prefix: [UInt8], separator: [UInt8], rights: CatalogRights = .all)
    case session(String)
    case sessions
    case sessionsOnNode(String)
    /// A read of sessions by a client that may read only some of them.
    indirect case readable(DiscoveryRead, CatalogRights)

    /// The keys or sessions that the answer depends on.
    var topic: WatchTopic {
        switch self {
        case .entry(let key, _): .key(key)
        case .entries(let prefix, _), .keys(let prefix, _, _): .prefix(prefix)
        case .session, .sessions, .sessionsOnNode, .readable: .sessions
        }
    }

    /// Whether the answer takes longer than other requests should wait.
    func isLarge(in snapshot: Snapshot) -> Bool {
        switch self {
        case .entry, .session: false
        case .entries(let prefix, _), .keys(let prefix, _, _):
            snapshot.part(KeyValueState.self).hasMore(than: LargeReads.bytes, below: prefix[...])
        case .sessions, .sessionsOnNode, .readable: snapshot.part(SessionState.self).count > LargeReads.sessions
        }
    }

    /// Computes the answer at once. Where it `isLarge`, that is for a thread of its own: see `LargeReads`.
    func answer(from snapshot: Snapshot) -> DiscoveryAnswer {
        switch self {
        case .entry(let key, let isRaw):
            KeyValueReading.entry(snapshot.part(KeyValueState.self), key[...], isRaw: isRaw)
        case .entries(let prefix, let rights):
            KeyValueReading.entries(snapshot.part(KeyValueState.self), prefix[...], for: rights)
        case .keys(let prefix, let separator, let rights):
            KeyValueReading.keys(snapshot.part(KeyValueState.self), prefix[...], separator: separator, for: rights)
        case .session, .sessions, .sessionsOnNode: listed(snapshot.part(SessionState.self), for: .all)
        case .readable(let read, let rights): read.listed(snapshot.part(SessionState.self), for: rights)
        }
    }

    private func listed(_ state: SessionState, for rights: CatalogRights) -> DiscoveryAnswer {
        let sessions: [KeySession] =
            switch self {
            case .session(let id): state.session(id).map { [$0] } ?? []
            case .sessions: state.all
            case .sessionsOnNode(let node): state.all.filter { $0.node == node }
            case .entry, .entries, .keys, .readable: []
            }
        var readable = ReadableRecords(for: rights)
        let shown = readable.only(sessions) { $0.canRead($1) }
        var answer = DiscoveryAnswer(index: state.lastChange, body: SessionJSON.list(shown))
        answer.hasGaps = readable.showsGaps
        return answer
    }
}
