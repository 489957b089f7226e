import HTTP
import Model
import Store

/// Checks a task's write against the limits of its stack for keys and sessions. It runs on the leader, before the write is proposed.
///
/// Writes that are not applied yet do not count. `RequestPacer` bounds how many of them a task can have.
struct StackQuota {
    /// The put of one key.
    struct Write {
        let key: [UInt8]
        let valueBytes: Int
        /// Whether it acquires or releases a lock.
        let isLock: Bool
    }

    /// Locks may exceed a limit by this part of it, so that a stack that is full can still elect a leader.
    private static let lockReserveDivisor = 10

    private let task: TaskCaller
    private let snapshot: Snapshot

    /// Nil for a caller that is no task.
    init?(of task: TaskCaller?, in store: Store) {
        guard let task else { return nil }
        self.task = task
        snapshot = store.snapshot
    }

    /// A write that adds neither keys nor bytes always passes.
    ///
    /// - Throws: `HTTPError` 413.
    func check(_ writes: [Write]) throws(HTTPError) {
        let keys = snapshot.part(KeyValueState.self)
        var growths: [KeyUsage] = []
        for write in writes {
            let old = keys.version(of: write.key[...])?.usedBytes
            let bytes = write.key.count + write.valueBytes - (old ?? 0)
            guard bytes > 0 else { continue }
            let prefix = countedPrefix(of: write.key)
            let index = growths.firstIndex { $0.prefix == prefix } ?? growths.count
            if index == growths.count { growths.append(KeyUsage(prefix: prefix)) }
            growths[index].count += old == nil ? 1 : 0
            growths[index].bytes += bytes
        }
        let isLock = writes.allSatisfy(\.isLock)
        for growth in growths {
            let used = keys.usage(below: growth.prefix[...], countingUpTo: limit(.keys, isLock: isLock))
            if growth.count > 0, used.count + growth.count > limit(.keys, isLock: isLock) {
                throw refusal(.keys, "keys", below: growth.prefix)
            }
            if used.bytes + growth.bytes > limit(.size, isLock: isLock) {
                throw refusal(.size, "bytes of keys and values", below: growth.prefix)
            }
        }
    }

    /// Checks the puts and locks of a transaction. Its deletions make no room for them.
    func check(_ operations: [TransactionOperation]) throws(HTTPError) {
        try check(
            operations.filter { [.set, .checkAndSet, .lock, .unlock].contains($0.verb) }.map {
                Write(key: $0.key, valueBytes: $0.value.count, isLock: $0.verb == .lock || $0.verb == .unlock)
            })
    }

    /// - Throws: `HTTPError` 429.
    func checkNewSession() throws(HTTPError) {
        let prefix = task.owner.prefix
        let count = snapshot.part(SessionState.self).all.count { $0.owner?.prefix == prefix }
        guard count >= task.limits[.sessions] else { return }
        throw HTTPError(
            .tooManyRequests,
            "the \(task.owner) has reached its limit of \(task.limits[.sessions]) sessions. Destroy some, or give them a TTL. "
                + task.advice(toRaise: .sessions))
    }

    private func limit(_ kind: DiscoveryLimits.Kind, isLock: Bool) -> Int {
        task.limits[kind] + (isLock ? max(1, task.limits[kind] / Self.lockReserveDivisor) : 0)
    }

    /// The prefix of the key's owner. A key without an owner counts with the others of the grant that allows it.
    private func countedPrefix(of key: [UInt8]) -> [UInt8] {
        if let prefix = KeyUsage.ownerPrefix(of: key[...]) { return Array(prefix) }
        let granted = task.policy.rules.filter { $0.kind == .key && $0.access == .write }.compactMap(\.prefix)
        return granted.map { Array($0.utf8) }.filter { key.starts(with: $0) }.min { $0.count < $1.count } ?? key
    }

    private func refusal(_ kind: DiscoveryLimits.Kind, _ unit: String, below prefix: [UInt8]) -> HTTPError {
        HTTPError(
            .contentTooLarge,
            "the \(task.owner) would exceed its limit of \(task.limits[kind]) \(unit) below "
                + "'\(String(decoding: prefix.prefix(200), as: UTF8.self))'. Delete some keys. \(task.advice(toRaise: kind))"
        )
    }
}
