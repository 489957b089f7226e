import HTTP
package import Model
import Platform
package import Store

/// Gives a stack the keys that it or another stack has in some state: for a restore, a drill, a second stack or a preview.
///
/// No lock is copied. A key that was locked arrives as if its session had ended, and a key that is locked now stays as it is.
package struct KeyTransfer: Sendable {
    private enum Limits {
        /// Changes in one command, and bytes of their keys and values.
        static let changes = 256
        static let commandBytes = 512 << 10
        /// How often a command is built again because a task has created, deleted or locked one of its keys.
        static let attempts = 10
    }

    private var changes: [TransactionOperation] = []

    /// The number of keys that are created or changed.
    package var written: Int { changes.count - deleted }
    /// The number of keys that are deleted, because the source does not have them.
    package var deleted: Int { changes.count { $0.verb == .delete } }

    /// - Parameter excluded: prefixes, relative to those of the owners. Keys below them are neither copied nor deleted.
    package init(
        from source: KeyOwner, in saved: Snapshot, to target: KeyOwner, in current: Snapshot, excluded: [String]
    ) {
        let (from, to) = (Array(source.prefix.utf8), Array(target.prefix.utf8))
        let (old, new) = (saved.part(KeyValueState.self), current.part(KeyValueState.self))
        let sessions = saved.part(SessionState.self)
        let isIncluded = { (name: ArraySlice<UInt8>) in !excluded.contains { name.starts(with: $0.utf8) } }
        let survives = { (version: KeyVersion) in
            !version.isDeleted && !(version.isHeld && sessions.session(version.session)?.behavior == .delete)
        }
        var changes: [TransactionOperation] = []
        new.forEach(prefix: to[...]) { version in
            let name = version.key.dropFirst(to.count)
            guard !version.isDeleted, !version.isHeld, isIncluded(name),
                old.version(of: ArraySlice(from + name)).map(survives) != true
            else { return }
            changes.append(TransactionOperation(verb: .delete, key: Array(version.key)))
        }
        old.forEach(prefix: from[...]) { version in
            let name = version.key.dropFirst(from.count)
            guard survives(version), isIncluded(name) else { return }
            var change = TransactionOperation(verb: .set, key: to + name)
            if let found = new.version(of: change.key[...]), !found.isDeleted,
                found.isHeld || found.flags == version.flags && found.value == version.value
            {
                return
            }
            change.flags = version.flags
            change.value = Array(version.value)
            changes.append(change)
        }
        self.changes = changes
    }

    /// Deletes all keys that begin with the prefix, locked ones too.
    package static func removeKeys(below prefix: String, through proposer: any Proposer) async throws {
        let command = KeyValueCommand.command(.deleteTree, key: Array(prefix.utf8))
        _ = try CommandResult(decoding: try await proposer.propose(command.encoded)).get()
    }

    /// Writes the changes in commands of a bounded size. After a failure, a new transfer completes them.
    package func apply(to store: Store, through proposer: any Proposer) async throws {
        var rest = changes[...]
        while !rest.isEmpty {
            var bytes = 0
            let batch = rest.prefix(Limits.changes).prefix { change in
                defer { bytes += change.key.count + change.value.count }
                return bytes < Limits.commandBytes
            }
            try await Self.write(batch, to: store, through: proposer)
            rest = rest.dropFirst(batch.count)
        }
    }

    /// Each change has the condition that its key is not locked, because the stack's tasks may be running.
    private static func write(
        _ batch: ArraySlice<TransactionOperation>, to store: Store, through proposer: any Proposer
    )
        async throws
    {
        for _ in 0..<Limits.attempts {
            let keys = store.snapshot.part(KeyValueState.self)
            let operations = batch.flatMap { change -> [TransactionOperation] in
                guard let found = keys.version(of: change.key[...]), !found.isDeleted else {
                    return [TransactionOperation(verb: .checkNotExists, key: change.key), change]
                }
                return found.isHeld ? [] : [TransactionOperation(verb: .checkSession, key: change.key), change]
            }
            let result = try await proposer.propose(TransactionCommand.command(operations).encoded)
            let (_, output) = try CommandResult(decoding: result).get()
            if try TransactionResult(decoding: output).failures.isEmpty { return }
        }
        throw HTTPError(
            .conflict, "only some keys were restored, because tasks keep changing them. Stop the stack, and try again")
    }
}
