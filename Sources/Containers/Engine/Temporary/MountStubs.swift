import Platform

/// Paths that the runtime creates in a container only as mount points. They do not belong in a layer.
package struct MountStubs: Sendable {
    /// Paths that the runtime mounts in every container.
    private static let usual = [
        "/dev", "/proc", "/sys", "/dev/pts", "/dev/shm", "/dev/mqueue", "/sys/fs/cgroup", "/etc/hosts", "/etc/hostname",
        "/etc/resolv.conf",
    ]

    /// The mount points that the image lacks, their missing parents, and `/.dockerenv`.
    package let missing: Set<[FileTree.Name]>

    /// Examines a root file system before its container starts. Blocks.
    ///
    /// - Parameter targets: the container's own mount points.
    package init(_ targets: [String], in root: String) throws {
        let tree = try FileTree(root)
        var missing: Set<[FileTree.Name]> = [FileTree.names(ContainerPaths.mark.utf8)]
        for target in Self.usual + targets {
            let names = FileTree.names(target.utf8)
            var length = names.count
            while length > 0, try tree.status(names[..<length]) == nil { length -= 1 }
            guard length < names.count, let there = try tree.resolved(names[..<length]) else { continue }
            for end in length..<names.count { missing.insert(there + names[length...end]) }
        }
        self.missing = missing
    }
}
