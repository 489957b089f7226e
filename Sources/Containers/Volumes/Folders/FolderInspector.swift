import CLinux
import Engine
import Glibc
import Model
import Platform

/// Finds out what a path of this host is. Blocks. It reads no directory tree, and never touches a path on a network file system.
struct FolderInspector: Sendable {
    /// What is at a path.
    struct Sight: Equatable, Sendable {
        var kind: FolderKind
        var isEmpty = false
        /// For a single file.
        var inode: UInt64?
        var modifiedAt: Timestamp?
    }

    /// Types of file systems that are the same on all hosts which mount them. `autofs` stands for one that is not mounted yet.
    private static let networkTypes: Set = [
        "nfs", "nfs4", "cifs", "smb3", "ceph", "afs", "lustre", "beegfs", "gfs2", "ocfs2", "autofs", "fuse.glusterfs",
        "fuse.ceph-fuse", "fuse.sshfs", "fuse.rclone", "fuse.s3fs", "fuse.gcsfuse", "fuse.juicefs", "fuse.mfs",
        "fuse.seaweedfs",
    ]

    let sharedPaths: [String]
    /// The folders of the daemon. They and their parents are no data, because they hold its keys.
    let ownPaths: [String]
    let mounts: [Mounts.Entry]
    /// The folders that tasks write to. A link in one of them must not lead to the rest of the host.
    let folders: [String]

    /// Nil if nothing is there. A single file is reported as unchanged.
    func look(at path: String) -> Sight? {
        if let kind = exclusion(of: path) { return Sight(kind: kind) }
        var status = stat()
        guard let real = Files.resolved(path), stat(real, &status) == 0 else { return nil }
        if let kind = exclusion(of: real) { return Sight(kind: kind) }
        guard !leavesItsFolder(path, for: real) else { return Sight(kind: .system) }
        switch status.st_mode & S_IFMT {
        case S_IFDIR:
            let kind: FolderKind = mounts.contains { $0.point == real } ? .mountPoint : .directory
            return Sight(kind: kind, isEmpty: (try? FolderContent.isEmpty(real)) ?? false)
        case S_IFREG:
            let time = Timestamp(seconds: Int64(status.st_mtim.tv_sec)) + .nanoseconds(status.st_mtim.tv_nsec)
            return Sight(kind: .unchangedFile, inode: UInt64(status.st_ino), modifiedAt: time)
        default: return Sight(kind: .system)
        }
    }

    /// Whether a path of the kind `system` is a directory that could hold data. A path that does not exist yet may become one.
    func mayHoldData(_ path: String) -> Bool {
        guard FolderPath.mayHoldData(path) else { return false }
        guard !isOnNetwork(path), let real = Files.resolved(path) else { return true }
        return FolderPath.mayHoldData(real) && (isOnNetwork(real) || Files.isDirectory(real))
    }

    /// The path without links, at which a folder is or would be created.
    ///
    /// - Throws: `EngineError` if data cannot be kept there, or cannot be told from that of other file systems.
    func place(of path: String) throws(EngineError) -> String {
        var existing = path
        while exclusion(of: path) == nil, existing != "/", Files.resolved(existing) == nil {
            existing = Files.parent(of: existing)
        }
        let real = FolderPath.normalized(
            "\(exclusion(of: path) == nil ? Files.resolved(existing) ?? "" : existing)/\(path.after(bytes: existing) ?? "")"
        )
        guard exclusion(of: real) == nil, !leavesItsFolder(path, for: real), look(at: path)?.kind != .system else {
            throw EngineError(
                .invalid, "\(path) is shared, belongs to the system, or is a link out of another directory")
        }
        if let below = mounts.first(where: { $0.point != real && Files.isWithin($0.point, real) }) {
            throw EngineError(
                .invalid,
                "another file system is mounted in \(path), at \(below.point). Mount it outside of the directory"
            )
        }
        return real
    }

    private func exclusion(of path: String) -> FolderKind? {
        if FolderPath.isSystem(path) || ownPaths.contains(where: { FolderPath.overlap($0, path) }) { return .system }
        return sharedPaths.contains { Files.isWithin(path, $0) } || isOnNetwork(path) ? .shared : nil
    }

    private func isOnNetwork(_ path: String) -> Bool {
        let mount = mounts.reversed().filter { Files.isWithin(path, $0.point) }.max {
            $0.point.utf8.count < $1.point.utf8.count
        }
        return Self.networkTypes.contains(mount?.type ?? "")
    }

    private func leavesItsFolder(_ path: String, for real: String) -> Bool {
        guard real != path, let root = FolderPath.root(of: path, among: folders), root != path else { return false }
        return !Files.isWithin(real, Files.resolved(root) ?? root)
    }
}
