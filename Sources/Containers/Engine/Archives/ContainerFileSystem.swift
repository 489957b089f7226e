import CLinux
import Glibc
import Images
import Platform

/// A container's files with all that is mounted in it, from outside.
struct ContainerFileSystem: Sendable {
    /// A mount in a container that does not run.
    struct Bind: Sendable {
        var source: String
        /// Of a volume of which the container has a part only.
        var subpath: String?
        var target: String
        var isReadOnly: Bool
        var mapsOwners = false
    }

    enum Place: Sendable {
        /// As its first process sees them.
        case running(ProcessRoot)
        /// Its root, and what would be mounted there. Also for a running sandbox, whose mounts the host does not see.
        case stopped(root: String, binds: [Bind], isReadOnly: Bool)
    }

    let place: Place
    /// Nil without a user namespace.
    var users: UserRange?

    /// Opens the container's root directory. On a thread of its own, which ends afterwards: it gets a mount namespace, so that the host
    /// sees none of these mounts and none outlives the thread.
    func open() throws -> RootDirectory {
        try users?.ownNewFiles()
        switch place {
        case .running(let root): return try RootDirectory(path: root.path, users: users)
        case .stopped(let path, let binds, let isReadOnly):
            if binds.isEmpty, !isReadOnly { return try RootDirectory(path: path, users: users) }
            try ThreadIsolation.unshareMounts()
            let root = try RootDirectory(path: path, users: users)
            for bind in binds { try mount(bind, in: root) }
            // Last: places of mounts may have been missing.
            if isReadOnly {
                try checked(
                    cl_mount("none", path, "none", UInt(MS_BIND | MS_REMOUNT | MS_RDONLY), nil), "mount", path)
            }
            return root
        }
    }

    private func mount(_ bind: Bind, in root: borrowing RootDirectory) throws {
        if let subpath = bind.subpath {
            // As if there were none, where it is missing.
            guard let part = try? VolumePart(volume: bind.source, path: subpath).open() else { return }
            let whole = Bind(
                source: "/proc/self/fd/\(part.rawValue)", target: bind.target, isReadOnly: bind.isReadOnly,
                mapsOwners: bind.mapsOwners)
            return try mount(whole, in: root)
        }
        guard Files.exists(bind.source) else { return }
        let target = try root.openMountPoint(bind.target, isDirectory: Files.isDirectory(bind.source))
        let path = "/proc/self/fd/\(target.rawValue)"
        if let users, bind.mapsOwners {
            let mapped = try users.mappedMount(of: bind.source, for: bind.target)
            try checked(cl_attach_mount(mapped.rawValue, path), "move_mount", bind.target)
        } else {
            try checked(cl_mount(bind.source, path, "none", UInt(MS_BIND | MS_REC), nil), "mount", bind.target)
        }
        guard bind.isReadOnly else { return }
        // The descriptor is below the new mount: open it once more.
        let mounted = try root.openMountPoint(bind.target, isDirectory: Files.isDirectory(bind.source))
        try checked(
            cl_mount("none", "/proc/self/fd/\(mounted.rawValue)", "none", UInt(MS_BIND | MS_REMOUNT | MS_RDONLY), nil),
            "mount", bind.target)
    }
}
