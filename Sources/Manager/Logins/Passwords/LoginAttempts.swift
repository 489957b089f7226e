import Platform

/// Limits failed logins. Each attempt takes a place in some buckets, which empty at a steady rate. Pure.
///
/// A browser that has logged in before has a bucket of its own and uses no other. So strangers can slow down an account's logins from
/// new browsers, and cannot lock its owner out.
package struct LoginAttempts: Sendable {
    /// What attempts are counted by.
    package enum Bucket: Hashable, Sendable {
        case account(String)
        /// An IPv4 address, or the first half of an IPv6 address.
        case address([UInt8])
        case browser(String)
        /// All attempts with a password from unknown browsers. It keeps scrypt below a fifth of a processor.
        case strangers
        /// All calls to the OpenID provider.
        case provider

        /// The bucket of an address in text form.
        package static func of(address text: String) -> Bucket {
            .address(IPv4Address(text)?.bytes ?? IPv6Address(text).map { Array($0.bytes.prefix(8)) } ?? [])
        }

        /// The attempts that it takes at once, and the time after which it takes one more.
        fileprivate var limit: (burst: Int, interval: Duration) {
            switch self {
            case .account, .browser: (10, .seconds(60))
            case .address: (20, .seconds(30))
            case .strangers: (30, .seconds(2))
            case .provider: (100, .milliseconds(200))
            }
        }
    }

    /// When each bucket will be empty. The buckets of all attempts bound the number of the others.
    private(set) var emptyAt: [Bucket: Duration] = [:]

    package init() {}

    /// Counts an attempt in all of the buckets, unless one is full.
    ///
    /// - Returns: nil if the attempt may go on, otherwise the time to wait.
    package mutating func begin(in buckets: [Bucket], at now: Duration) -> Duration? {
        let waits = buckets.map { (emptyAt[$0] ?? now) - now - $0.limit.interval * ($0.limit.burst - 1) }
        if let longest = waits.max(), longest > .zero { return longest }
        emptyAt = emptyAt.filter { $0.value > now }
        for bucket in buckets { emptyAt[bucket, default: now] += bucket.limit.interval }
        return nil
    }

    /// Takes back an attempt that has succeeded.
    package mutating func forgive(in buckets: [Bucket]) {
        for bucket in buckets { emptyAt[bucket]? -= bucket.limit.interval }
    }
}
