import Model
import Platform
import Synchronization

/// How many bytes tasks take in a message. Tasks of one version of a service hardly differ, and go to thousands of nodes: one of them is
/// measured.
final class TaskSizes: Sendable {
    /// Beyond, all are forgotten.
    private static let limit = 10_000

    private struct Version: Hashable {
        let serviceID: String
        let index: UInt64?
    }

    private let known = Mutex<[Version: Int]>([:])

    func size(of task: ClusterTask) -> Int {
        let version = Version(serviceID: task.serviceID, index: task.specVersion?.index)
        if let size = known.withLock({ $0[version] }) { return size }
        // One that cannot be encoded fails when it is sent.
        let size = (try? JSON.encode(task).count) ?? 0
        known.withLock { known in
            if known.count >= Self.limit { known = [:] }
            known[version] = size
        }
        return size
    }
}
