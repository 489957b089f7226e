import Model
import Platform

/// The rotation of the signing keys. A key is published for a whole period before it signs, so verifiers that cache the key set, and
/// copies of the key set, have it in time. Pure.
extension IdentityIssuer {
    enum Limits {
        static let period: Duration = .seconds(30 * 86_400)
        /// How long a retired key stays published. The second lifetime allows for clocks that differ.
        static let retention = TaskIdentity.lifetime * 2
        /// Cloud providers limit the size of a key set.
        static let keys = 10
    }

    /// When the leader has to rotate the keys or remove a retired one; nil without keys.
    var nextChange: Timestamp? {
        keys.filter { $0.state != .next }.map { $0.since + ($0.state == .signing ? Limits.period : Limits.retention) }
            .min()
    }

    /// The number of new keys that are due: two at first, and one for a rotation.
    func keysDue(at now: Timestamp) -> Int { signingKey.map { $0.since + Limits.period <= now ? 1 : 0 } ?? 2 }

    /// Rotates once for each new key, and removes the retired keys whose tokens have expired.
    mutating func rotate(adding newKeys: [Key], at now: Timestamp) {
        keys.removeAll { $0.state == .retired && $0.since + Limits.retention <= now }
        for new in newKeys {
            for index in keys.indices where keys[index].state != .retired {
                if keys[index].state == .signing { keys[index].privateKey = nil }
                keys[index].state = keys[index].state == .next ? .signing : .retired
                keys[index].since = now
            }
            keys.append(new)
        }
    }
}
