import CLinux
import Glibc
import Images
import Model
import Platform

/// Tells whether two paths lead to the same directory, also if that does not exist yet. It is never stored, because device numbers change
/// at a reboot. All initializers block.
struct DirectoryIdentity: Sendable {
    private enum Key: Hashable {
        /// A directory that exists, and a path below it.
        case file(device: UInt64, inode: UInt64, rest: [String])
        /// Some volumes have no path on the host until they are mounted.
        case volume(String, path: [String])
    }

    /// One for each existing level of the path. A server may create the next level at any moment.
    private var keys: Set<Key> = []

    /// - Parameters:
    ///   - hostPath: where the source is now; nil if that is not known.
    ///   - pid: the container's first process, if it runs. Its mount shows the directory even after that was renamed.
    init(of directory: DatabaseDirectory, at hostPath: String?, pid: Int32? = nil) {
        if !directory.isBind { keys.insert(.volume(directory.source, path: directory.path)) }
        if let pid, add(directory.rest, below: directory.target, in: "/proc/\(pid)/root") { return }
        guard var existing = hostPath else { return }
        var missing: [String] = []
        while existing != "/", !Files.exists(existing) {
            missing.insert(String(existing.split(byte: "/").last ?? ""), at: 0)
            existing = Files.parent(of: existing)
        }
        _ = add(missing + directory.path, below: "/", in: existing)
    }

    func matches(_ other: DirectoryIdentity) -> Bool { !keys.isDisjoint(with: other.keys) }

    /// Returns false if `top` is not a directory. Links do not lead out of the root, because containers control them.
    private mutating func add(_ path: [String], below top: String, in root: String) -> Bool {
        guard let root = try? RootDirectory(path: root) else { return false }
        for depth in 0...path.count {
            var status = stat()
            guard let level = try? root.openDirectory(([top] + path[..<depth]).joined(separator: "/")),
                fstat(level.rawValue, &status) == 0
            else { return depth > 0 }
            keys.insert(.file(device: UInt64(status.st_dev), inode: UInt64(status.st_ino), rest: Array(path[depth...])))
        }
        return true
    }
}
