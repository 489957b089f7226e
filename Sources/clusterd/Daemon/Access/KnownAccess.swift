import Model
import Platform
import Store
import Synchronization

/// Rights of callers, from the cluster's state. They are kept beside the state: if every request read the state itself,
/// each write would have to copy it (docs/design/state.md).
final class KnownAccess: Sendable {
    private struct Known {
        var tokens: [String: AccessToken]
        /// Serial numbers of clients' certificates that were taken back.
        var revoked: Set<String>
        /// The IDs of the users.
        var users: Set<String>
    }

    /// Shared with the task that follows the changes, which must not hold this object.
    private final class Followed: Sendable {
        let state: Mutex<Known>

        init(_ known: Known) { state = Mutex(known) }

        func now(_ time: Timestamp, of store: Store) -> AccessTokens {
            let known = state.withLock { $0 }
            return AccessTokens(
                tokens: known.tokens, revoked: known.revoked, now: time, state: { store.snapshot },
                userCount: known.users.count)
        }
    }

    private let time: any TimeSource
    private let store: Store
    private let followed: Followed
    private let following: Task<Void, Never>

    /// - Parameter onChange: told of each change, once it is known here.
    init(
        _ store: Store, time: any TimeSource,
        onChange: @escaping @Sendable (AccessTokens) -> Void = { _ in }
    ) {
        self.time = time
        self.store = store
        let (snapshot, feed) = store.watch(tables: [
            AccessToken.table, User.table, ClientCertificate.table, Service.table,
        ])
        let known = Followed(Self.read(snapshot))
        followed = known
        // Ends with this object.
        following = Task {
            for await event in feed {
                switch event {
                case .changes(_, let changes):
                    guard known.state.withLock({ Self.take(changes, into: &$0) }) else { continue }
                case .lagged:
                    let all = Self.read(store.snapshot)
                    known.state.withLock { $0 = all }
                }
                onChange(known.now(time.wall, of: store))
            }
        }
    }

    deinit { following.cancel() }

    /// As it is now.
    func now() -> AccessTokens { followed.now(time.wall, of: store) }

    /// False if none of them matters.
    private static func take(_ changes: [Change], into known: inout Known) -> Bool {
        var isNews = false
        for change in changes {
            switch change.table {
            case AccessToken.table: known.tokens[change.id] = change.after(AccessToken.self)
            case User.table:
                if change.new == nil { known.users.remove(change.id) } else { known.users.insert(change.id) }
            case ClientCertificate.table:
                if change.after(ClientCertificate.self)?.revokedAt != nil {
                    known.revoked.insert(change.id)
                } else {
                    known.revoked.remove(change.id)
                }
            case Service.table:
                // Callers with labels may lose it.
                guard let old = change.before(Service.self), let new = change.after(Service.self),
                    old.spec.labels != new.spec.labels
                else {
                    continue
                }
            default: continue
            }
            isNews = true
        }
        return isNews
    }

    private static func read(_ snapshot: Snapshot) -> Known {
        Known(
            tokens: Dictionary(snapshot.all(AccessToken.self).map { ($0.id, $0) }) { first, _ in first },
            revoked: Set(snapshot.all(ClientCertificate.self).filter { $0.revokedAt != nil }.map(\.id)),
            users: Set(snapshot.all(User.self).map(\.id)))
    }
}
