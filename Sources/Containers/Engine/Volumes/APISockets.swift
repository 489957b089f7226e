import CLinux
import Glibc
import Platform

/// The daemon's own sockets, which programs such as Traefik mount into their containers.
///
/// A bind mount refers to one inode, and each start of the daemon creates a new one. So running containers get a new mount then.
struct APISockets: Sendable {
    let paths: [String]

    /// Whether a path names one of the sockets, also while it is missing: `/var/run/docker.sock` is `/run/docker.sock`. Blocks.
    func contains(_ path: String) -> Bool {
        paths.contains { socket in
            // The names first, so that no other source is touched: it may be on a network file system that hangs.
            Self.name(of: socket) == Self.name(of: path)
                && Self.isSameFile(Files.parent(of: socket), Files.parent(of: path))
        }
    }

    /// Whether a mount can be one of the sockets, by its name alone.
    func mayBeSource(of mount: ContainerMount) -> Bool {
        mount.type == "bind" && paths.contains { Self.name(of: $0) == mount.source.flatMap(Self.name) }
    }

    /// Replaces a running container's mount of a socket, unless it has the present one. On a thread of its own, which enters the
    /// container's mount namespace. The target is resolved there, so no link of the container leads to the host.
    func remount(_ mount: ContainerMount, in process: ProcessIdentity) throws {
        guard let source = mount.source, contains(source), Files.isSocket(source) else { return }
        let socket = Descriptor(owning: try checked(cl_clone_mount(source), "open_tree", source))
        let container = try Files.open("/proc/\(process.pid)/ns/mnt", O_RDONLY)
        // The number may have been given to another process.
        guard process.isAlive else { return }
        try ThreadIsolation.unshare(CLONE_FS, "root directory")
        try ThreadIsolation.enter(container, kind: CLONE_NEWNS, "/proc/\(process.pid)/ns/mnt")
        var (present, mounted) = (stat(), stat())
        try checked(fstat(socket.rawValue, &present), "fstat", source)
        try checked(stat(mount.target, &mounted), "stat", mount.target)
        if (present.st_dev, present.st_ino) == (mounted.st_dev, mounted.st_ino) { return }
        // The kernel mounts nothing on top of a deleted file.
        if Files.isSocket(mount.target) { try Mounts.detach(mount.target) }
        try checked(cl_attach_mount(socket.rawValue, mount.target), "move_mount", mount.target)
        for flags in [MS_PRIVATE] + (mount.isReadOnly ? [MS_BIND | MS_REMOUNT | MS_RDONLY] : []) {
            try checked(cl_mount("none", mount.target, "none", UInt(flags), nil), "mount", mount.target)
        }
    }

    private static func name(of path: String) -> Substring? { path.split(byte: "/").last }

    private static func isSameFile(_ one: String, _ other: String) -> Bool {
        var (first, second) = (stat(), stat())
        return stat(one, &first) == 0 && stat(other, &second) == 0
            && (first.st_dev, first.st_ino) == (second.st_dev, second.st_ino)
    }
}

extension ContainerEngine {
    /// Gives running containers that mount one of the daemon's sockets the present one. Call it once the daemon listens.
    public func remountAPISockets() async {
        let sockets = APISockets(paths: configuration.apiSockets)
        for record in list() {
            for mount in record.specification.mounts where sockets.mayBeSource(of: mount) {
                // A start that is under way may have mounted the socket that a killed daemon left.
                await startIsOver(record.id)
                guard let now = table[record.id], now.isAlive, let process = now.process,
                    runtimes.maker(of: record.id).sharesKernel
                else { continue }
                do {
                    try await runOnThread(named: "socket-mount") { try sockets.remount(mount, in: process) }
                } catch {
                    log.warning(
                        "cannot give a container the new API socket, restart the container",
                        ["container": record.id, "name": record.name, "error": "\(error)"])
                }
            }
        }
    }
}
