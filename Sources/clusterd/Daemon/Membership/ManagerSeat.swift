import Model
import Synchronization

/// The manager that a node is at this moment, for those who cannot wait for its membership.
final class ManagerSeat: Sendable {
    private let role = Mutex<ManagerRole?>(nil)

    func take(_ role: ManagerRole?) { self.role.withLock { $0 = role } }

    /// The managers, the leader first, as members of the group know them; none on a worker.
    func endpoints() -> [ManagerEndpoint] { role.withLock { $0 }?.endpoints() ?? [] }
}
