import CLinux
import Glibc
import Platform

/// A container's `/dev/shm` on the host, where others can join it. All calls block.
struct SharedMemory: Sendable {
    let path: String

    /// Mounts it empty; one that is there is replaced.
    func mount(bytes: Int64) throws {
        try Mounts.detach(path)
        try Files.createDirectories(path)
        let flags = UInt(MS_NOSUID) | UInt(MS_NODEV) | UInt(MS_NOEXEC)
        try checked(cl_mount("shm", path, "tmpfs", flags, "mode=1777,size=\(bytes)"), "mount", path)
    }
}
