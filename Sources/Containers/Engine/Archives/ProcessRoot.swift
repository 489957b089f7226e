import CLinux
import Glibc
import Platform

/// The root directory of a process with all its mounts. It stays usable after the process has ended.
final class ProcessRoot: Sendable {
    private let root: Descriptor
    /// The kernel detaches the mounts below the root when the last reference to their namespace is gone.
    private let namespace: Descriptor

    /// Valid as long as this object exists.
    var path: String { "/proc/self/fd/\(root.rawValue)" }

    private init(root: consuming Descriptor, namespace: consuming Descriptor) {
        self.root = root
        self.namespace = namespace
    }

    /// Nil if the process has ended or is ending.
    static func open(_ process: ProcessIdentity) throws -> ProcessRoot? {
        do {
            let root = try Files.open("/proc/\(process.pid)/root", CL_O_PATH)
            let namespace = try Files.open("/proc/\(process.pid)/ns/mnt", O_RDONLY)
            // The number may have been given to another process.
            guard process.isAlive else { return nil }
            return ProcessRoot(root: root, namespace: namespace)
        } catch {
            guard error.errno == ENOENT || !process.isAlive else { throw error }
            return nil
        }
    }
}
