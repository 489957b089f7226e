import CLinux
import DockerAPI
import Glibc
import Images
import Platform

/// A directory or file in a volume that a container gets instead of the whole. All calls block.
///
/// Other containers may write to the volume meanwhile, and put a link where a directory has just been. So the runtime gets no path in
/// the volume, but a mount of exactly that which was found.
struct VolumePart: Sendable {
    /// Where the volume is.
    let volume: String
    /// Of the part, in the volume.
    let path: String

    /// Opens it. Links are followed as long as they stay in the volume.
    func open() throws -> Descriptor {
        guard let inside = VolumeSubpath(path) else { throw EngineError(.invalid, VolumeSubpath.rule) }
        let root = Descriptor(
            owning: try checked(Glibc.open(volume, CL_O_PATH | O_DIRECTORY | O_CLOEXEC), "open", volume))
        while true {
            let opened = cl_openat2(
                root.rawValue, inside.path, UInt64(CL_O_PATH | O_CLOEXEC), 0,
                UInt64(RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS))
            if opened >= 0 { return Descriptor(owning: opened) }
            // EAGAIN: something was renamed meanwhile and the kernel could not be sure (openat2(2)).
            if errno != EINTR && errno != EAGAIN { break }
        }
        if errno == EXDEV {
            throw EngineError(
                .invalid, "path concatenation escapes the base directory, base: \(volume), subpath: \(path)")
        }
        let (whole, reason) = ("\(volume)/\(inside.path)", String(cString: strerror(errno)).lowercased())
        throw EngineError(.notFound, "cannot access path \(whole): lstat \(whole): \(reason)")
    }

    /// Mounts it at a path of the host, which is made.
    func mount(at target: String) throws {
        let found = try open()
        var status = stat()
        try checked(fstat(found.rawValue, &status), "fstat", path)
        try Files.createDirectories(Files.parent(of: target))
        if status.st_mode & S_IFMT == S_IFDIR {
            try Files.createDirectories(target)
        } else {
            try Files.write(target, [])
        }
        try checked(
            cl_mount("/proc/self/fd/\(found.rawValue)", target, "none", UInt(MS_BIND), nil), "mount", target)
    }

    /// Copies what an image has at the volume's place into it, if it is an empty directory.
    func fill(from root: borrowing RootDirectory, _ target: String) throws {
        // Whoever starts the container is told what is wrong.
        guard let found = try? open() else { return }
        let path = "/proc/self/fd/\(found.rawValue)"
        guard Files.isDirectory(path) else { return }
        try VolumeFilling(volume: path, scratchDirectory: nil).fill(from: root, target)
    }

    /// Unmounts all parts that were mounted in a folder, and removes it. Never deletes what is in a volume.
    static func unmountAll(in folder: String) throws {
        guard Files.exists(folder) else { return }
        for mount in try Mounts.below(folder) { try Mounts.detach(mount) }
        // Only what is empty goes: a mount point that is still in use stays.
        for name in try Files.list(folder) { Glibc.remove("\(folder)/\(name)") }
        rmdir(folder)
    }
}
