public import Model
import Planning
package import Platform
package import Store
import Synchronization

/// Records which policy each worker applies to callers of its discovery port who show no token. Workers report it when they ask for
/// changes of the catalog.
public final class AnonymousConfirmations: Sendable {
    enum Limits {
        static let wait: Duration = .seconds(3)
        static let poll: Duration = .milliseconds(50)
        static let digestBytes = 64
    }

    /// Digests by node ID.
    private let applied = Mutex<[String: String]>([:])

    package init() {}

    /// Identifies a policy; nil stands for a port that is open to all.
    public static func digest(of policy: AccessPolicy?) -> String {
        guard let policy else { return "open" }
        return Digest.hex(Digest.sha256((try? JSON.encode(policy)) ?? []))
    }

    /// Records the digest that a worker reports.
    public func record(_ digest: String, of nodeID: String) {
        applied.withLock { $0[nodeID] = String(decoding: digest.utf8.prefix(Limits.digestBytes), as: UTF8.self) }
    }

    /// Waits a moment until all workers that are up apply the policy.
    ///
    /// - Returns: the sorted host names of the workers that have not confirmed it.
    package func wait(for policy: AccessPolicy, in snapshot: Snapshot, clock: any TimeSource) async throws -> [String] {
        let (digest, deadline) = (Self.digest(of: policy), clock.monotonic + Limits.wait)
        var workers = snapshot.all(Node.self).filter { $0.currentRole == .worker && !$0.status.hasLeft }
        while true {
            let known = applied.withLock { $0 }
            workers.removeAll { known[$0.id] == digest }
            guard workers.contains(where: { $0.status.state != .down }), clock.monotonic < deadline else {
                return workers.map(\.description.hostname).sorted()
            }
            try await clock.sleep(for: Limits.poll)
        }
    }
}
