import Platform
import Synchronization

/// Mounts and unmounts the root file systems of containers. A root stays mounted while a container or a copy of files needs it.
final class RootMounts: Sendable {
    private let locks = NameLocks()
    /// The number of copies and exports under way, by container ID.
    private let borrowers = Mutex<[String: Int]>([:])

    /// Mounts the root unless it is mounted, and writes the bundle's files again if asked to.
    func mount(_ bundle: ContainerBundle, withFiles: Bool) async throws {
        let id = bundle.specification.id
        await locks.enter(id)
        defer { locks.leave(id) }
        try await runOnThread(named: "bundle") { try Phase.mount.measure { try bundle.renew(withFiles: withFiles) } }
    }

    /// Keeps the root from being unmounted until `giveBack`.
    func borrow(_ id: String) { borrowers.withLock { $0[id, default: 0] += 1 } }

    func giveBack(_ id: String) { borrowers.withLock { $0[id] = $0[id].flatMap { $0 > 1 ? $0 - 1 : nil } } }

    func isBorrowed(_ id: String) -> Bool { borrowers.withLock { $0[id] != nil } }

    /// Unmounts the root unless it is borrowed.
    ///
    /// - Parameters:
    ///   - isUnused: whether the container itself no longer needs it. It is called when no mount can be under way.
    ///   - cleanup: blocking work that runs after the unmount, before the root can be mounted again.
    /// - Returns: false if the root is still needed.
    @discardableResult
    nonisolated(nonsending) func unmount(
        _ id: String, at root: String, if isUnused: () -> Bool, then cleanup: @escaping @Sendable () throws -> Void = {}
    ) async throws -> Bool {
        await locks.enter(id)
        defer { locks.leave(id) }
        guard isUnused(), !isBorrowed(id) else { return false }
        try await runOnThread(named: "bundle") {
            try Mounts.detach(root)
            try cleanup()
        }
        return true
    }
}
