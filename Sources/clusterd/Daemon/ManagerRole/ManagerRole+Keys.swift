import HTTP
import Model
import Monitoring
import Platform
import Raft
import Store

/// The keys of this manager: sealed as the state says, and changed for others.
extension ManagerRole {
    private enum KeyLimits {
        /// Keys that a manager has at a time, while something is sealed with the former.
        static let dataKeys = 8
        /// Between two checks whether a former key is still needed.
        static let check: Duration = .seconds(1)
        /// How long sealing waits for somebody to read a new unlock key.
        static let unreadKey: Duration = .seconds(60)
    }

    /// Keeps the node's keys on its disk as the state says, now and later.
    nonisolated func keepKeysSealed() async {
        let loop = ControlLoop(to: "change the encryption of this node's keys", on: time)
        var awaited: (key: UnlockKey?, until: Duration) = (nil, .zero)
        await loop.run(watching: [ClusterSecrets.self], in: store) {
            guard let secrets = store.snapshot.all(ClusterSecrets.self).first else { return nil }
            let key = secrets.unlockKey.flatMap { UnlockKey($0) }
            if secrets.isUnlockKeyUnread == true {
                if awaited.key != key { awaited = (key, time.monotonic + KeyLimits.unreadKey) }
                if time.monotonic < awaited.until { return awaited.until - time.monotonic }
                log.warning(
                    "nobody has read the unlock key, which the next start needs",
                    ["next": "clusterctl manager unlock-key"])
            }
            if let added = try environment.identityFile.lock(with: key, version: secrets.version.index) {
                keys.add(added)
                keyChanges.wake()
                log.info("the keys of this node are encrypted, the next start needs the unlock key")
            }
            return nil
        }
    }

    // MARK: Data keys

    /// The data keys as the API shows them: numbers, never the keys.
    nonisolated var dataKeys: DataKeyStatus {
        let numbers = keys.all.map(\.number)
        return DataKeyStatus(
            newest: numbers.last ?? 0, former: Array(numbers.dropLast()))
    }

    /// Seals with another key from now on. The former is forgotten once nothing on the disk is sealed with it.
    ///
    /// - Throws: `HTTPError` 409 where too many are still in use.
    func rotateDataKey() throws -> DataKeyStatus {
        guard keys.all.count < KeyLimits.dataKeys else {
            throw HTTPError(
                .conflict,
                "this manager has \(KeyLimits.dataKeys) data keys in use. Try again when its log, snapshot "
                    + "and database are encrypted with the newest one. Check that its disk is not full")
        }
        let added = try environment.identityFile.addDataKey()
        keys.add(added)
        keyChanges.wake()
        log.info("encrypting with a new data key", ["key": added.number])
        return dataKeys
    }

    /// Has everything sealed with the newest key, and forgets the others; until it is cancelled.
    nonisolated func retireOldDataKeys() async {
        await ControlLoop(to: "delete old data keys", on: time, wokenBy: keyChanges).run {
            if keys.all.count > 1 { try await forgetFormerKeys() }
            return keys.all.count > 1 ? KeyLimits.check : nil
        }
    }

    private nonisolated func forgetFormerKeys() async throws {
        let newest = keys.newest.number
        let isTimelineResealed = try await timeline.reseal()
        guard try await raft.reseal(), isTimelineResealed else { return }
        let store = store
        try await runOnThread(named: "reseal") { try store.reseal() }
        guard keys.newest.number == newest else { return }
        // First where a start looks for them.
        try environment.identityFile.forgetDataKeys(before: newest)
        keys.forget(before: newest)
        log.info("deleted old data keys", ["key": newest])
    }
}
