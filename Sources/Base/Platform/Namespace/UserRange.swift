internal import CLinux
internal import Glibc

/// The host's user and group IDs that stand for 0 to 65,535 in a user namespace (user_namespaces(7)).
public struct UserRange: Codable, Sendable, Hashable {
    public static let count: UInt32 = 65_536
    private static let nobody: UInt32 = 65_534

    /// The host's ID of the namespace's root.
    public let root: UInt32

    public init(root: UInt32) { self.root = root }

    /// Whether an ID of the host is in the range.
    public func contains(_ hostID: UInt32) -> Bool { hostID &- root < Self.count }

    /// The host's ID for an ID of the namespace. IDs beyond the range become `nobody`.
    public func outside(_ id: UInt32) -> UInt32 { root + (id < Self.count ? id : Self.nobody) }

    /// The namespace's ID for an ID of the host. IDs beyond the range become `nobody`.
    public func inside(_ hostID: UInt32) -> UInt32 { contains(hostID) ? hostID - root : Self.nobody }

    /// Makes the namespace's root the owner of the files that the calling thread creates. A mapped mount accepts no other new files.
    /// Call it on a thread that ends afterwards.
    public func ownNewFiles() throws(SystemError) { try ThreadIsolation.setFileOwner(root) }

    /// A detached bind mount that shows the files of a path with owners in this range. The disk keeps the namespace's own IDs.
    public func mappedMount(of path: String) throws(SystemError) -> Descriptor {
        let namespace = try openNamespace()
        let mount = Descriptor(owning: try checked(cl_clone_mount(path), "open_tree", path))
        try checked(cl_map_mount(mount.rawValue, namespace.rawValue), "mount_setattr", path)
        return mount
    }

    private func openNamespace() throws(SystemError) -> Descriptor {
        let pid = try checked(cl_spawn_user_namespace(), "clone", "user namespace")
        defer { while waitpid(pid, nil, 0) == -1, errno == EINTR {} }
        for map in ["uid_map", "gid_map"] { try Files.writeControl("/proc/\(pid)/\(map)", "0 \(root) \(Self.count)") }
        return try Files.open("/proc/\(pid)/ns/user", O_RDONLY)
    }
}
